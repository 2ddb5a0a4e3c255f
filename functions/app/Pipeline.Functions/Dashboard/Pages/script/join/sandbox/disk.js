// A module's working folder, in memory. It has the inodes, order, limits and error codes of the native client's ModuleDisk, which the
// library's own file system has not.

import * as wasi from "../../vendor/wasi/wasi_defs.js";
import { Content } from "./content.js";
import { ModuleFailure, byteSize } from "./failure.js";
import { struct } from "./memory.js";

const MAX_NODES = 10_000;
const MAX_NAME = 255;

export const nameOf = path => path.slice(path.lastIndexOf("/") + 1);

/** A unit's standard input, and the content of its file of mates, which follows. */
export function inputsOf({ files, stdin }) {
  const offset = files?.mates?.offset ?? stdin.length;
  return { stdin: stdin.subarray(0, offset), mates: stdin.subarray(offset) };
}

const isDots = ({ name }) => name === "." || name === "..";

class Node {
  inode = 0;
  /** Null for the root, and after removal. */
  parent = null;
  isReadOnly = false;
  opened = 0;

  get stat() {
    return struct(1, this.inode, this.type, 1, this.size, 0, 0, 0);
  }
}

export class File extends Node {
  type = wasi.FILETYPE_REGULAR_FILE;

  constructor(bytes) {
    super();
    this.content = new Content(bytes);
  }

  get size() {
    return this.content.length;
  }
}

export class Folder extends Node {
  type = wasi.FILETYPE_DIRECTORY;
  size = 0;
  children = new Map();

  get names() {
    return [...this.children.keys()].sort();
  }

  find(name) {
    if (name === ".") return this;
    return name === ".." ? this.parent : this.children.get(name);
  }
}

export class Disk {
  root = Object.assign(new Folder(), { inode: 1 });
  #lastInode = 1;
  #nodes = new Set();
  #maxBytes;
  #usedBytes;

  constructor({ assignment, unit, shared, inputBytes }) {
    const { files } = unit;
    this.#maxBytes = assignment.diskBytes;
    this.#usedBytes = [...shared.values()].reduce((sum, bytes) => sum + bytes.length, inputBytes);
    const addReadOnly = (folder, name, node) => this.create({ folder, name }, Object.assign(node, { isReadOnly: true }));
    this.create({ folder: this.root, name: "tmp" }, new Folder());
    if (files.outputs) this.create({ folder: this.root, name: files.outputs }, new Folder());
    for (const path of files.shared) addReadOnly(this.root, nameOf(path), new File(shared.get(path)));
    if (!files.input) return;
    const [inputs, { stdin, mates }] = [addReadOnly(this.root, "input", new Folder()), inputsOf(unit)];
    addReadOnly(inputs, nameOf(files.input), new File(stdin));
    if (files.mates) addReadOnly(inputs, nameOf(files.mates.path), new File(mates));
  }

  /** The `[path, bytes]` of the files below a folder of the root, in order. */
  *filesOf(folder) {
    const pending = [[folder, this.root.find(folder)]];
    while (pending.length > 0) {
      const [path, node] = pending.pop();
      if (node instanceof File) yield [path, node.content.bytes];
      if (node instanceof Folder) pending.push(...node.names.reverse().map(name => [`${path}/${name}`, node.find(name)]));
    }
  }

  /** Follows a path to an entry `{ folder, name, node }`, whose node need not exist. Returns the error, or what `use(entry)` returns. */
  resolve(start, path, use) {
    if (path.startsWith("/")) return wasi.ERRNO_NOTCAPABLE;
    if (path === "" || (!start.parent && start !== this.root)) return wasi.ERRNO_NOENT;
    let entry = { node: start };
    for (const name of path.split("/").filter(Boolean)) {
      const folder = entry.node;
      if (!(folder instanceof Folder)) return folder ? wasi.ERRNO_NOTDIR : wasi.ERRNO_NOENT;
      if (name.length > MAX_NAME) return wasi.ERRNO_NAMETOOLONG;
      if (name === ".." && !folder.parent) return wasi.ERRNO_NOTCAPABLE;
      entry = { folder, name, node: folder.find(name) };
    }
    return path.endsWith("/") && entry.node instanceof File ? wasi.ERRNO_NOTDIR : use(entry);
  }

  create(entry, node) {
    if (this.#nodes.size >= MAX_NODES) throw new ModuleFailure(`The module exceeded the limit of ${MAX_NODES} files and folders.`);
    node.inode = ++this.#lastInode;
    this.#link(entry, node);
    return node;
  }

  remove(entry, type) {
    const { folder, name, node } = entry;
    if (!node) return wasi.ERRNO_NOENT;
    if (node.type !== type) return node instanceof File ? wasi.ERRNO_NOTDIR : wasi.ERRNO_ISDIR;
    if (isDots(entry)) return wasi.ERRNO_INVAL;
    if (node.isReadOnly) return wasi.ERRNO_ROFS;
    if (node instanceof Folder && node.children.size > 0) return wasi.ERRNO_NOTEMPTY;
    folder.children.delete(name);
    node.parent = null;
    this.release(node);
    return wasi.ERRNO_SUCCESS;
  }

  rename(from, to) {
    const { node } = from;
    if (!node) return wasi.ERRNO_NOENT;
    if (node.isReadOnly || to.folder.isReadOnly) return wasi.ERRNO_ROFS;
    if (isDots(from) || isDots(to)) return wasi.ERRNO_INVAL;
    for (let above = to.folder; above; above = above.parent) {
      if (above === node) return wasi.ERRNO_INVAL;
    }
    const error = to.node && to.node !== node && this.remove(to, node.type);
    if (error) return error;
    from.folder.children.delete(from.name);
    this.#link(to, node);
    return wasi.ERRNO_SUCCESS;
  }

  /** Exceeding the bound ends the module, as programs often ignore a failed write. */
  resize(file, size) {
    const growth = size - file.size;
    if (growth > 0 && growth > this.#maxBytes - this.#usedBytes) {
      throw new ModuleFailure(`The module exceeded its diskBound of ${byteSize(this.#maxBytes)}.`);
    }
    this.#usedBytes += growth;
    file.content.resize(size);
  }

  /** Frees a node's space, once it is removed and closed. */
  release(node) {
    if (node.opened === 0 && !node.parent && this.#nodes.delete(node)) this.#usedBytes -= node.size;
  }

  #link({ folder, name }, node) {
    this.#nodes.add(node);
    node.parent = folder;
    folder.children.set(name, node);
  }
}
