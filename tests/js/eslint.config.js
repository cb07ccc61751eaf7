// Rules for the player's modules, except the older ones in unchecked.json, and for this folder. tests/project/test_javascript.py applies them.

import { readFileSync } from "node:fs";
import { createRequire } from "node:module";
import { resolve } from "node:path";

const load = createRequire(resolve(process.env.K8SEDU_JS_TOOLS, "package.json"));
const globals = load("globals");

export default [
  { ignores: JSON.parse(readFileSync(new URL("unchecked.json", import.meta.url), "utf8")) },
  load("@eslint/js").configs.recommended,
  {
    rules: {
      eqeqeq: ["error", "always", { null: "ignore" }],
      "max-lines-per-function": ["error", 80],
      "no-nested-ternary": "error",
      "no-sequences": "error",
      "no-var": "error",
      "one-var": ["error", "never"],
      "prefer-const": "error",
    },
  },
  { files: ["k8sedu/**"], languageOptions: { globals: globals.browser } },
  { files: ["tests/**"], languageOptions: { globals: globals.node } },
];
