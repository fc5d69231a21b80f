/** Runs the steps of `deposito server` in the test's own process, on loopback ports. */

import assert from "node:assert/strict";
import { join } from "node:path";
import type { TestContext } from "node:test";
import { silentLogger } from "../../../node/base/telemetry/logger.ts";
import { createMetrics } from "../../../node/base/telemetry/metrics.ts";
import { inspectDirectory } from "../../../node/server/directory/inspect-directory.ts";
import type { ServerFlags } from "../../../node/server/flags.ts";
import { type OpenServer, openServer } from "../../../node/server/open-server.ts";
import { runServer } from "../../../node/server/run-server.ts";
import { readServerSettings } from "../../../node/server/settings/server-settings.ts";
import { systemEnvironment } from "../../../node/startup/environment.ts";
import { freePorts } from "../../support/free-ports.ts";
import { temporaryFolder } from "../../support/serve.ts";

/** A machine with a directory that does not exist yet. */
export async function newMachine(t: TestContext) {
  const [address, consoleAddress = "", peerAddress] = (await freePorts(3)).map((port) => `127.0.0.1:${port}`);
  const stop = new AbortController();
  let running = Promise.resolve();
  t.after(async () => {
    stop.abort();
    await running;
  });
  const directory = join(temporaryFolder(t), "data");
  const open = async (flags: ServerFlags, environment: NodeJS.ProcessEnv): Promise<OpenServer> => {
    const settings = readServerSettings([directory], { address, consoleAddress, peerAddress, ...flags }, environment);
    return await openServer(settings, await inspectDirectory(directory));
  };
  return {
    directory,
    consoleAddress,
    peerPort: Number(peerAddress?.split(":")[1]),
    /** Takes the steps of a start that come before the node's own. */
    async open(flags: ServerFlags, environment: NodeJS.ProcessEnv = {}): Promise<OpenServer> {
      const opened = await open(flags, environment);
      await opened.lock.release();
      return opened;
    },
    /** Resolves when the server is ready. It stops after the test. */
    async run(flags: ServerFlags, environment: NodeJS.ProcessEnv = {}): Promise<void> {
      const die = (error: unknown) => assert.fail(String(error));
      const ready = Promise.withResolvers<void>();
      running = runServer(await open(flags, environment), {
        environment: { ...systemEnvironment, newMetrics: createMetrics },
        logger: silentLogger,
        stop: stop.signal,
        die,
        print: () => ready.resolve(),
      });
      await Promise.race([ready.promise, running]);
    },
  };
}
