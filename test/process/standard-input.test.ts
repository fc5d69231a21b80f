import assert from "node:assert/strict";
import { execFileSync } from "node:child_process";
import { test } from "node:test";
import { bundled } from "../support/node-bundle.ts";

test("Standard input: a command that reads none leaves it unopened, for other programs that share the pipe", () => {
  const probe = 'Object.defineProperty(process, "stdin", { get: () => process.exit(9) })';
  const args = [`--import=data:text/javascript,${probe}`, bundled("main"), "ls", "--help"];
  assert.match(execFileSync(process.execPath, args, { encoding: "utf8", env: {} }), /^Usage: /);
});
