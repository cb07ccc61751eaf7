// A second worker unpacks the files of Python, 25 MB, while the first one starts with those that it already has.

const bytesOf = (text) => {
  if (Uint8Array.fromBase64) return Uint8Array.fromBase64(text);
  const letters = atob(text), bytes = new Uint8Array(letters.length);
  for (let i = 0; i < letters.length; i++) bytes[i] = letters.charCodeAt(i);
  return bytes;
};
const unpack = async (text) => new Response(new Response(bytesOf(text)).body.pipeThrough(new DecompressionStream("gzip"))).arrayBuffer();

// The files come in the order in which Python needs them. The page gets a message only if one is damaged.
self.onmessage = async ({ data: packed, ports: [python] }) => {
  try {
    for (const [name, text] of Object.entries(packed)) {
      const content = await unpack(text);
      python.postMessage([name, content], [content]);
    }
  } catch (error) {
    self.postMessage(String(error));
  }
};
