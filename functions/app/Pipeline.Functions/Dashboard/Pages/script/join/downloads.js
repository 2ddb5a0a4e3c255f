// Downloads a task's files, and caches the shared ones. Nothing is used before its hash matches the signed one.

import { sha256 } from "./bytes.js";

const MAX_INPUT_BYTES = 64 << 20;
const MAX_CACHED_BYTES = 256 << 20;

export class Downloads {
  // By hash, the least recently used first.
  #cache = new Map();
  #previous = Promise.resolve();

  get cachedHashes() {
    return [...this.#cache.keys()].slice(-1000);
  }

  /** Returns the input, and the shared files by name. Tasks take turns: they share files, and a host has few transfers at a time. */
  fetch(client, assignment) {
    const files = this.#previous.then(() => this.#fetch(client, assignment));
    this.#previous = Promise.allSettled([files]);
    return files;
  }

  async #fetch(client, { sharedFiles, inputPath, inputSha256 }) {
    const shared = new Map();
    for (const file of sharedFiles) {
      const bytes = this.#cache.get(file.sha256) ?? await verified(client, file.path, file.sha256, file.length);
      this.#cache.delete(file.sha256);
      this.#cache.set(file.sha256, bytes);
      shared.set(file.name, bytes);
    }
    this.#evict(new Set(sharedFiles.map(file => file.sha256)));
    return { shared, input: await verified(client, inputPath, inputSha256, MAX_INPUT_BYTES) };
  }

  #evict(needed) {
    let total = 0;
    for (const [hash, bytes] of [...this.#cache].reverse()) {
      total += bytes.length;
      if (total > MAX_CACHED_BYTES && !needed.has(hash)) this.#cache.delete(hash);
    }
  }
}

async function verified(client, path, hash, maxBytes) {
  const bytes = await client.download(path, maxBytes);
  if (await sha256(bytes) !== hash) throw new Error(`'${path}' does not match its signed hash.`);
  return bytes;
}
