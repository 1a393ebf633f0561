// Loads the large files. They are precompressed, because many hosts do not compress, and need no particular MIME type.

/** @returns {Promise<Response>} */
export async function load(name) {
  const response = await fetch(new URL(name, import.meta.url));
  if (!response.ok) throw new Error(`${name}: ${response.status}`);
  return response;
}

/** Decompress a file as it downloads. @param {ReadableStream} body */
export const unzipped = (body) => body.pipeThrough(new DecompressionStream("gzip"));
