// Reads the archives of raftlab/browser/build.py: a line with the names and sizes of the files, then their content.

/** @param {Uint8Array} bytes @returns {Map<string, Uint8Array>} */
export function unpack(bytes) {
  let end = bytes.indexOf("\n".charCodeAt()) + 1;
  const sizes = JSON.parse(new TextDecoder().decode(bytes.subarray(0, end)));

  const files = new Map();
  for (const [name, size] of sizes) {
    files.set(`/lab/${name}`, bytes.subarray(end, end + size));
    end += size;
  }
  return files;
}
