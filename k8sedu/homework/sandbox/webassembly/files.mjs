// The files that Python sees. Packages are read from the runtime on first use; all other files exist only in memory.
// Nothing here protects the machine: Deno's permissions do.

const { Deno } = /** @type {any} */ (globalThis);
const [FOLDER, FILE] = [0o040555, 0o100444];
const [NO_SUCH_FILE, NO_SPACE] = [44, 51]; // Emscripten's error numbers
const FILES_MOST = 4096;

/** Show a folder of the runtime at a path, read-only. @param {any} FS @param {string} path @param {string} folder */
export function show(FS, path, folder) {
  FS.mkdirTree(path);
  FS.mount({ mount: () => lazyFolder(FS, null, "/", folder) }, {}, path);
}

/** Return a node with a fixed time, which bytecode refers to. @param {any} FS @param {any} parent @param {string} name @param {number} mode */
function timeless(FS, parent, name, mode) {
  const node = FS.filesystems.MEMFS.createNode(null, name, mode, 0);
  FS.hashRemoveNode(node);
  Object.assign(node, { atime: 0, mtime: 0, ctime: 0 }, parent && { parent, mount: parent.mount });
  FS.hashAddNode(node);
  return node;
}

/** Return a folder that is listed on first use. @param {any} FS @param {any} parent @param {string} name @param {string} path */
function lazyFolder(FS, parent, name, path) {
  const node = timeless(FS, parent, name, FOLDER);
  /** @type {Map<string, boolean> | undefined} */
  let known;
  const entries = () => (known ??= new Map([...Deno.readDirSync(path)].map((entry) => [entry.name, entry.isDirectory])));
  node.node_ops = {
    getattr: node.node_ops.getattr,
    readdir: () => [".", "..", ...[...entries().keys()].sort()],
    lookup(/** @type {any} */ _, /** @type {string} */ child) {
      if (!entries().has(child)) throw new FS.ErrnoError(NO_SUCH_FILE);
      return (entries().get(child) ? lazyFolder : lazyFile)(FS, node, child, `${path}/${child}`);
    },
  };
  return node;
}

/** Return a file that is read on first use. @param {any} FS @param {any} parent @param {string} name @param {string} path */
function lazyFile(FS, parent, name, path) {
  const node = timeless(FS, parent, name, FILE);
  const { llseek, read, mmap } = node.stream_ops;
  const { getattr } = node.node_ops;
  /** @type {Uint8Array | undefined} */
  let contents;
  // Even the size comes from the contents, because `Deno.statSync` needs `eval`.
  const load = () => {
    contents ??= /** @type {Uint8Array} */ (Deno.readFileSync(path));
    return Object.assign(node, { contents, usedBytes: contents.length });
  };
  node.node_ops = { getattr: () => getattr(load()) };
  node.stream_ops = { llseek, read, mmap, open: load };
  return node;
}

/** Let writes fail as on a full disk when the job's files exceed a size or a number. @param {any} FS @param {number} mostBytes */
export function limit(FS, mostBytes) {
  const { dir, file } = FS.filesystems.MEMFS.ops_table;
  const [mknod, write] = [dir.node.mknod, file.stream.write];
  /** @type {any[]} */
  let nodes = [];
  let bytes = 0;

  /** Count exactly only near a limit, because that visits every file. @param {number} moreFiles @param {number} moreBytes */
  function reserve(moreFiles, moreBytes) {
    const fits = () => nodes.length + moreFiles <= FILES_MOST && bytes + moreBytes <= mostBytes;
    if (!fits()) {
      nodes = nodes.filter((node) => node.parent.contents[node.name] === node);
      bytes = nodes.reduce((sum, node) => sum + (node.usedBytes ?? 0), 0);
    }
    if (!fits()) throw new FS.ErrnoError(NO_SPACE);
    bytes += moreBytes;
  }

  dir.node.mknod = (/** @type {any[]} */ ...given) => {
    reserve(1, 0);
    nodes.push(mknod(...given));
    return nodes.at(-1);
  };
  file.stream.write = (/** @type {any[]} */ ...given) => {
    const [stream, , , length, position] = given;
    reserve(0, Math.max(position + length - stream.node.usedBytes, 0));
    return write(...given);
  };
}

/** Return a new descriptor for one of Deno's standard streams, which block. @param {any} FS @param {string} name */
export function connect(FS, name) {
  const pipe = Deno[name];
  const device = FS.makedev(80, FS.nextInode);
  /** @type {(heap: Int8Array, offset: number, length: number) => Uint8Array} */
  const part = (heap, offset, length) => new Uint8Array(heap.buffer, heap.byteOffset + offset, length);
  /** @typedef {(stream: any, heap: Int8Array, offset: number, length: number) => number} Transfer */
  /** @type {{read: Transfer, write: Transfer}} */
  const operations = {
    read: (_, ...where) => pipe.readSync(part(...where)) ?? 0,
    write: (_, ...where) => pipe.writeSync(part(...where)),
  };
  FS.registerDevice(device, operations);
  FS.mkdev(`/dev/deno-${name}`, device);
  return FS.open(`/dev/deno-${name}`, name === "stdin" ? "r" : "w").fd;
}
