#!/usr/bin/env node
/**
 * The entry point of the `deposito` executable. Checks the Node version, tunes the process, and starts the command line
 * in `cli/`; its `serve` and `server` commands run nodes through `server/server.ts`.
 */

import { isNodeTooOld, reexecOnBundledNode } from "./process/reexec.ts";
import { setV8Flags } from "./process/v8-flags.ts";

// All other modules are imported after this check, because an older Node cannot load them.
if (isNodeTooOld()) reexecOnBundledNode();
else {
  let args: readonly string[] = process.argv.slice(2);
  if (args[0]?.startsWith("-")) args = (await import("../cli/node/server-command.ts")).withServerFirst(args);
  const [command] = args;
  if (command === "serve" || command === "server" || command === "lend") {
    setV8Flags();
    (await import("./process/exit-signals.ts")).stopWithSupervisor();
  }
  // The pool size limits how many files are synced in parallel. It cannot be changed after the first file operation.
  if (command === "get" || command === "sync") process.env["UV_THREADPOOL_SIZE"] ??= "16";
  // The image starts as root. A command that opens a node's folder becomes its owner later (`server/root/`). `reset` and
  // `import --remove-minio` remove what only root may, and `mc` reads files that were mounted for MinIO's image.
  const isImageRoot = () => process.env["DEPOSITO_RUN_AS"] !== undefined && process.getuid?.() === 0;
  if (isImageRoot() && !/^(?:serve|server|lend|backup|restore|salvage|reset|import|mc)$/.test(command ?? "")) {
    const { exitWithError } = await import("../cli/node/exit-with-error.ts");
    await import("./server/root/become-user.ts").then((module) => module.becomeClientUser()).catch(exitWithError);
  }
  // The compile cache halves the CPU time of later starts. In the user's own cache folder, no other user can plant code,
  // but the image's root may share its HOME with the image's user.
  const { cacheFolder } = await import("../cli/profile/app-folders.ts");
  if (!isImageRoot()) process.getBuiltinModule("node:module").enableCompileCache(cacheFolder(process.env));

  if (command === undefined && process.stdin.isTTY && process.stdout.isTTY) {
    const { openMenu } = await import("../cli/menu/menu.ts");
    await openMenu();
  } else {
    const { createProgram } = await import("../cli/program.ts");
    const program = await createProgram(command);
    await program.parseAsync(args, { from: "user" });
  }
}
