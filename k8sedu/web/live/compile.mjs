// Runs in Node.js while a site is built, in a folder with Pyodide's files: `modules.zip` goes in, `bytecode.zip` comes out.
import { readFileSync, writeFileSync } from "node:fs";
import { loadPyodide } from "./pyodide.mjs";

const env = { HOME: "/", PYTHONNODEBUGRANGES: "1" }; // columns for tracebacks are a quarter of the bytecode
const python = await loadPyodide({ env });
python.unpackArchive(new Uint8Array(readFileSync("modules.zip")), "zip", { extractDir: "/lib/k8sedu" });
python.runPython('import sys; sys.path.insert(0, "/lib/k8sedu"); sys.dont_write_bytecode = False');
python.pyimport("k8sedu.web.live.compile").write("/bytecode.zip");
writeFileSync("bytecode.zip", python.FS.readFile("/bytecode.zip"));
