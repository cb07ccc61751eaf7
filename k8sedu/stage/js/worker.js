// Python in a worker of the page. Every file that it wants comes from the unpacker, so it asks no network.

// The files of an archive that is not compressed, as path and bytes. Pyodide's own `unpackArchive` runs in Python and takes three times as long.
function* filesOf(archive) {
  const header = new DataView(archive.buffer), letters = new TextDecoder(), FILE = 0x04034b50;
  for (let at = 0, end; header.getUint32(at, true) === FILE; at = end) {
    const path = at + 30, name = path + header.getUint16(at + 26, true), data = name + header.getUint16(at + 28, true);
    end = data + header.getUint32(at + 18, true);
    yield [letters.decode(archive.subarray(path, name)), archive.subarray(data, end)];
  }
}

const KINDS = { wasm: "application/wasm", json: "application/json", zip: "application/zip" };
const tell = (...message) => self.postMessage(JSON.stringify(message));

// Name → a promise of the file's content.
const filesFrom = (unpacker, names) => {
  const ends = {};
  unpacker.onmessage = ({ data: [name, content] }) => ends[name](content);
  return Object.fromEntries(names.map((name) => [name, new Promise((end) => (ends[name] = end))]));
};

async function start(files) {
  const text = async (name) => new TextDecoder().decode(await files[name]);
  self.fetch = async (url) => {
    const name = String(url).split("/").pop();
    return files[name] ? new Response(await files[name], { headers: { "content-type": KINDS[name.split(".").pop()] } }) : Response.error();
  };
  // Safari and every browser on an iPhone refuse modules from blob: here, since a worker from a data: address has an origin of its own.
  const load = async (name) => import(`data:text/javascript;charset=utf-8,${encodeURIComponent(await text(name))}`);
  const [{ loadPyodide }, { default: createPyodideModule }] = await Promise.all(["pyodide.mjs", "pyodide.asm.mjs"].map(load));
  const here = "https://here.invalid/", lockFileContents = await text("pyodide-lock.json");
  const python = await loadPyodide({ indexURL: here, packageBaseUrl: here, lockFileContents, createPyodideModule });
  for (const archive of ["k8sedu.zip", "kube.zip"].filter((name) => files[name])) {
    for (const [path, data] of filesOf(new Uint8Array(await files[archive]))) {
      const file = `/lib/k8sedu/${path}`;
      python.FS.mkdirTree(file.slice(0, file.lastIndexOf("/")));
      python.FS.writeFile(file, data, { canOwn: true });
    }
  }
  python.runPython('import sys; sys.path.insert(0, "/lib/k8sedu")');
  const { connect } = python.pyimport("k8sedu.web.live.laboratories");
  python.runPython("import sitecustomize; sitecustomize.end()");
  return connect((text) => self.postMessage(text));
}

let hear;
self.onmessage = async ({ data, ports: [unpacker] }) => {
  try {
    if (!hear) {
      hear = await start(filesFrom(unpacker, data));
      return tell("", "ready");
    }
    hear(data);
  } catch (error) {
    if (!hear) return tell("", "broken", String(error));
    if (error.pyodide_fatal_error) return tell("", "lost");
    const [key, , , question] = JSON.parse(data);
    if (question) tell(key, "message", { sender: question.sender, number: question.number, error: String(error).trim().split("\n").pop() });
  }
  tell("", "answered");
};
