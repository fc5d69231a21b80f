#!/usr/bin/env node
import { isNodeTooOld, reexecOnBundledNode } from "./process/reexec.ts";
import { setV8Flags } from "./process/v8-flags.ts";

// What else is needed is imported after this check, because an older Node cannot load it.
if (isNodeTooOld()) reexecOnBundledNode();
else {
  const [command] = process.argv.slice(2);
  if (command === "serve") setV8Flags();
  // So many files are synced side by side. Once the first file was touched, it is too late to say so.
  if (command === "get" || command === "sync") process.env["UV_THREADPOOL_SIZE"] ??= "16";
  const { useCompileCache } = await import("../cli/process/compile-cache.ts");
  useCompileCache();

  if (command === undefined && process.stdin.isTTY && process.stdout.isTTY) {
    const { openMenu } = await import("../cli/menu/menu.ts");
    await openMenu();
  } else {
    const { createProgram } = await import("../cli/program.ts");
    const program = await createProgram(command);
    await program.parseAsync();
  }
}
