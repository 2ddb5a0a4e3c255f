// The system calls of a module that has a working folder: see WasiCalls.Files of the native client.

import * as wasi from "../../vendor/wasi/wasi_defs.js";
import { utf8 } from "../bytes.js";
import { File, Folder } from "./disk.js";
import { OpenNode, READ_AND_WRITE } from "./open-node.js";

const ROOT = 3;
const MAX_OPEN_FILES = 128;
const MAX_PATH = 4096;

/** Opens the disk's root, and returns the calls on files. `system` has `library`, `fds`, `memory`, and the `calls` of every module. */
export function fileCalls(system, disk) {
  system.fds[ROOT] = new OpenNode(disk, disk.root, wasi.RIGHTS_FD_READ, 0);
  return { ...descriptorCalls(system), ...pathCalls(system, disk) };
}

function descriptorCalls({ library, fds, memory, calls }) {
  const streams = fds.slice(0, ROOT);
  const onNode = call => (fd, ...rest) => fds[fd] instanceof OpenNode ? call(fd, ...rest) : wasi.ERRNO_BADF;
  const atOffset = (right, call) => onNode((fd, vector, count, offset, result) =>
    fds[fd].transferError(right, offset) || memory.checkBuffers(vector, count) || call(fd, vector, count, offset, result));

  // A standard stream returns when the file that has replaced it is closed.
  function close(fd) {
    const error = library.fd_close(fd);
    if (!error) fds[fd] = streams[fd];
    return error;
  }

  return {
    fd_prestat_get: (fd, result) => fd === ROOT ? memory.setInt64(result, 1n << 32n) : wasi.ERRNO_BADF,
    fd_prestat_dir_name: (fd, name, length) => fd === ROOT && length > 0 ? memory.bytes(name, 1).set(utf8("/")) : wasi.ERRNO_BADF,
    fd_close: close,
    fd_renumber: onNode((fd, to) => {
      if (fd === to) return wasi.ERRNO_SUCCESS;
      const error = library.fd_renumber(fd, to);
      if (!error) fds[fd] = streams[fd];
      return error;
    }),
    fd_fdstat_set_flags: onNode(library.fd_fdstat_set_flags),
    fd_filestat_get: library.fd_filestat_get,
    fd_filestat_set_size: onNode(library.fd_filestat_set_size),
    fd_sync: onNode(library.fd_sync),
    fd_datasync: onNode(library.fd_datasync),
    fd_pread: atOffset(wasi.RIGHTS_FD_READ, library.fd_pread),
    fd_pwrite: atOffset(wasi.RIGHTS_FD_WRITE, library.fd_pwrite),
    fd_tell: (fd, result) => calls.fd_seek(fd, 0n, wasi.WHENCE_CUR, result),
    fd_readdir: onNode((fd, buffer, length, cookie, result) =>
      fds[fd].node instanceof Folder ? memory.setInt32(result, fds[fd].list(cookie, memory.bytes(buffer, length))) : wasi.ERRNO_NOTDIR),
  };
}

function openError({ folder, node }, options, rights) {
  const changes = rights & wasi.RIGHTS_FD_WRITE || options & wasi.OFLAGS_TRUNC;
  if (!node && (!(options & wasi.OFLAGS_CREAT) || options & wasi.OFLAGS_DIRECTORY)) return wasi.ERRNO_NOENT;
  if (!node) return folder.isReadOnly ? wasi.ERRNO_ROFS : wasi.ERRNO_SUCCESS;
  if (options & wasi.OFLAGS_CREAT && options & wasi.OFLAGS_EXCL) return wasi.ERRNO_EXIST;
  if (node instanceof Folder) return changes ? wasi.ERRNO_ISDIR : wasi.ERRNO_SUCCESS;
  if (options & wasi.OFLAGS_DIRECTORY) return wasi.ERRNO_NOTDIR;
  return node.isReadOnly && changes ? wasi.ERRNO_ROFS : wasi.ERRNO_SUCCESS;
}

function pathCalls({ fds, memory }, disk) {
  function onPath(fd, path, length, use) {
    if (!(fds[fd] instanceof OpenNode)) return wasi.ERRNO_BADF;
    return length >>> 0 > MAX_PATH ? wasi.ERRNO_NAMETOOLONG : disk.resolve(fds[fd].node, memory.text(path, length), use);
  }

  function open(entry, options, rights, flags, result) {
    if (fds.filter(other => other instanceof OpenNode).length >= MAX_OPEN_FILES) return wasi.ERRNO_MFILE;
    const error = openError(entry, options, rights);
    if (error) return error;
    const node = entry.node ?? disk.create(entry, new File());
    if (options & wasi.OFLAGS_TRUNC) disk.resize(node, 0);
    let fd = ROOT + 1;
    while (fds[fd]) fd++;
    fds[fd] = new OpenNode(disk, node, rights, flags);
    memory.setInt32(result, fd);
    return wasi.ERRNO_SUCCESS;
  }

  function createFolder(entry) {
    if (entry.node) return wasi.ERRNO_EXIST;
    if (entry.folder.isReadOnly) return wasi.ERRNO_ROFS;
    disk.create(entry, new Folder());
    return wasi.ERRNO_SUCCESS;
  }

  return {
    path_open: (fd, _lookup, path, length, options, rights, _inherited, flags, result) =>
      onPath(fd, path, length, entry => open(entry, options, Number(rights & BigInt(READ_AND_WRITE)), flags, result)),
    path_filestat_get: (fd, _lookup, path, length, result) =>
      onPath(fd, path, length, ({ node }) => node ? node.stat.write_bytes(memory.view, result) : wasi.ERRNO_NOENT),
    path_readlink: (fd, path, length) => onPath(fd, path, length, ({ node }) => node ? wasi.ERRNO_INVAL : wasi.ERRNO_NOENT),
    path_create_directory: (fd, path, length) => onPath(fd, path, length, createFolder),
    path_remove_directory: (fd, path, length) => onPath(fd, path, length, entry => disk.remove(entry, wasi.FILETYPE_DIRECTORY)),
    path_unlink_file: (fd, path, length) => onPath(fd, path, length, entry => disk.remove(entry, wasi.FILETYPE_REGULAR_FILE)),
    path_rename: (fd, path, length, toFd, toPath, toLength) =>
      onPath(fd, path, length, from => onPath(toFd, toPath, toLength, to => disk.rename(from, to))),
  };
}
