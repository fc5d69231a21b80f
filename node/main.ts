#!/usr/bin/env node
/**
 * The entry point of the `deposito` executable. Checks the Node version, tunes the process, and starts the command line
 * in `cli/`; its `serve` and `server` commands run nodes through `server/server.ts`.
 */

import { isNodeTooOld, reexecOnBundledNode } from "./process/reexec.ts";

// All other modules are imported after this check, because an older Node cannot load them.
if (isNodeTooOld()) await reexecOnBundledNode();
else {
  (await import("../cli/output/closed-pipes.ts")).tolerateClosedPipes();
  let args: readonly string[] = process.argv.slice(2);
  if (args[0]?.startsWith("-")) args = (await import("../cli/node/server-command.ts")).withServerFirst(args);
  const [command, ...rest] = args;
  const serves = command === "serve" || command === "server" || command === "lend";
  // A sync keeps its thread until the disk answers. The pool's size cannot be changed after the first file operation.
  if (serves || command === "get" || command === "sync") process.env["UV_THREADPOOL_SIZE"] ??= serves ? "64" : "16";
  if (serves) (await import("./process/v8-flags.ts")).setV8Flags();
  (await import("./base/outbound/address-timeout.ts")).raiseAddressTimeout();
  if (process.send !== undefined) (await import("./process/exit-signals.ts")).stopWithSupervisor();
  // The image starts as root. A command that opens a node's folder becomes its owner later (`server/root/`). `reset` and
  // `import --remove-minio` remove what only root may, and `mc` reads files that were mounted for MinIO's image.
  // `export` reads directories of any owner, and changes none.
  const isImageRoot = () => process.env["DEPOSITO_RUN_AS"] !== undefined && process.getuid?.() === 0;
  if (
    isImageRoot() &&
    !/^(?:serve|server|lend|backup|restore|take-over|salvage|export|reset|import|mc)$/.test(command ?? "")
  ) {
    const { becomeClientUser, becomeUser } = await import("./server/root/become-user.ts");
    // A health check needs no secret.
    const become =
      command === "healthcheck" ? becomeUser : (await import("./server/root/keep-secrets.ts")).becomeUserWithSecrets;
    try {
      becomeClientUser(become);
    } catch (error) {
      await fail(error);
    }
  }
  // The compile cache halves the CPU time of later starts. In the user's own cache folder, no other user can plant code,
  // but the image's root may share its HOME with the image's user.
  const { cacheFolder } = await import("../cli/profile/app-folders.ts");
  if (!isImageRoot()) process.getBuiltinModule("node:module").enableCompileCache(cacheFolder(process.env));

  if (command === undefined && process.stdin.isTTY && process.stdout.isTTY) {
    const { openMenu } = await import("../cli/menu/menu.ts");
    await openMenu();
  } else if (command === "healthcheck" && rest.length <= 1 && rest.every((word) => /^[^-]/.test(word))) {
    // Container engines run this and `mc -- ready` every few seconds. Neither has a flag for the parser, which is costly.
    await (await import("../cli/node/healthcheck.ts")).runHealthcheck(rest[0]).catch(fail);
  } else if (command === "mc" && rest[0] === "--") {
    await (await import("../cli/mc/run.ts")).runMc(rest.slice(1));
  } else {
    const { createProgram } = await import("../cli/program.ts");
    const program = await createProgram(command);
    await program.parseAsync(args, { from: "user" });
  }
}

async function fail(error: unknown): Promise<void> {
  (await import("../cli/node/exit-with-error.ts")).exitWithError(error);
}
