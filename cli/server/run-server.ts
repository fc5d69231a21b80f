/** Runs the node of an open server directory, and announces it. */

import type { Logger } from "../../node/base/telemetry/logger.ts";
import { runUntilStopped } from "../../node/node.ts";
import type { NodeOptions } from "../../node/startup/node-context.ts";
import { readyLines } from "./announce.ts";
import type { OpenServer } from "./open-server.ts";

export interface RunOptions extends Pick<NodeOptions, "environment" | "stop" | "die"> {
  readonly logger: Logger;
  /** Shows lines to the person who started the server. */
  readonly print: (lines: readonly string[]) => void;
}

/** Runs until `stop` aborts, and then unlocks the directory. @throws {DepositoError} if the node cannot run. */
export async function runServer(server: OpenServer, { print, ...options }: RunOptions): Promise<void> {
  const { config, self, settings, inspection, lock } = server;
  for (const warning of [...settings.warnings, ...inspection.warnings]) options.logger.warn(warning);
  let isAnnounced = false;
  const onServing = (): void => {
    if (!isAnnounced) print(readyLines(server));
    isAnnounced = true;
  };
  try {
    await runUntilStopped({ ...options, config, nodeId: self.id, onServing });
  } finally {
    await lock.release();
  }
}
