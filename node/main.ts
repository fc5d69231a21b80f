#!/usr/bin/env node
/**
 * The entry point of the `deposito` executable. Checks the Node version, tunes the process, and starts the command line
 * in `cli/`; its `serve` and `server` commands run nodes through `server/server.ts`.
 *
 * Every import but the first is lazy on purpose: an older Node cannot load the other modules, and a command starts
 * faster if it loads only what it uses.
 */

import { isNodeTooOld, reexecOnBundledNode } from "./process/reexec.ts";

if (isNodeTooOld()) await reexecOnBundledNode();
else await main();

async function main(): Promise<void> {
  // A library's `import "node:process"` reads every enumerable property. That would make a pipe on standard input
  // non-blocking, and `cmp` would fail in `cat a | cmp - <(deposito cat a)`.
  Object.defineProperty(process, "stdin", { enumerable: false });
  (await import("../cli/output/closed-pipes.ts")).tolerateClosedPipes();
  let args: readonly string[] = process.argv.slice(2);
  if (args[0]?.startsWith("-")) args = (await import("../cli/node/server-command.ts")).withServerFirst(args);
  const [command] = args;
  await tuneProcess(command);
  if (isInImage()) await (await import("./server/root/command-user.ts")).dropRootUnlessNeeded(command).catch(fail);
  await enableCompileCache();
  await run(args);
}

function isInImage(): boolean {
  return process.env["DEPOSITO_RUN_AS"] !== undefined;
}

async function tuneProcess(command: string | undefined): Promise<void> {
  const serves = command === "serve" || command === "server" || command === "lend";
  // A sync keeps its thread until the disk answers. The pool's size cannot be changed after the first file operation.
  if (serves || command === "get" || command === "sync") process.env["UV_THREADPOOL_SIZE"] ??= serves ? "64" : "16";
  if (serves) (await import("./process/v8-flags.ts")).setV8Flags();
  (await import("./base/outbound/address-timeout.ts")).raiseAddressTimeout();
  if (process.send !== undefined) (await import("./process/exit-signals.ts")).stopWithSupervisor();
}

/** The cache halves the CPU time of later starts. In the user's own cache folder, no other user can plant code. */
async function enableCompileCache(): Promise<void> {
  // The image's root may share its HOME with the image's user.
  if (isInImage() && (await import("./server/root/users.ts")).isImageRoot()) return;
  const { cacheFolder } = await import("../cli/profile/app-folders.ts");
  process.getBuiltinModule("node:module").enableCompileCache(cacheFolder(process.env));
}

async function run(args: readonly string[]): Promise<void> {
  const [command, ...rest] = args;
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
