// Caches the page's files for offline use. `files.js` lists their names and version.

importScripts("files.js");

const prefix = `raftlab ${registration.scope} `; // other sites on the same host have their own caches
const name = prefix + VERSION;

// Many hosts let the browser cache files without revalidating them, which could mix files from two versions.
const asked = { cache: "no-cache" };

addEventListener("install", (event) => {
  const files = Object.keys(FILES).map((file) => new Request(file, asked));
  event.waitUntil(caches.open(name).then((cache) => cache.addAll(files)));
});

addEventListener("activate", (event) => {
  const isOld = (other) => other.startsWith(prefix) && other !== name;
  event.waitUntil(clients.claim()); // the connection may drop during the first visit
  event.waitUntil(caches.keys().then((names) => Promise.all(names.filter(isOld).map((old) => caches.delete(old)))));
});

addEventListener("fetch", (event) => {
  const { request } = event;
  // Some hosts do not serve an index for the directory itself.
  const find = (file) => caches.match(file, { cacheName: name, ignoreSearch: true, ignoreVary: true });
  const stored = async () => (await find(request)) ?? (request.mode === "navigate" ? find("index.html") : undefined);
  event.respondWith(fetch(request, asked).catch(async (error) => (await stored()) ?? Promise.reject(error)));
});
