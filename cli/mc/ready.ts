/** `mc ready`, which waits until a server is ready. Health checks run it, so it loads little. */

import { setTimeout } from "node:timers/promises";
import { DepositoError } from "../../node/base/errors.ts";
import { findAlias, targetOf } from "./aliases.ts";
import { type Call, type McCommands, McError } from "./command.ts";

const pauseMs = 1000;

export const readyCommands: McCommands = { ready: { usage: "ALIAS", run: waitUntilReady } };

async function waitUntilReady(call: Call): Promise<void> {
  const [alias = ""] = call.operands;
  const check = await checkOf(call, alias);
  for (;;) {
    try {
      await check();
      return call.print(`The cluster '${alias}' is ready`, { alias, healthy: true, error: null });
    } catch (error) {
      if (!(error instanceof McError || error instanceof DepositoError)) throw error;
      const { message } = error;
      call.print(`The cluster '${alias}' is not ready: ${message}`, { alias, healthy: false, error: message });
    }
    await setTimeout(pauseMs);
  }
}

async function checkOf(call: Call, name: string): Promise<() => Promise<unknown>> {
  // The server in this container, whatever its ports and its certificate.
  if (name === "local" && findAlias(call, name) === undefined) {
    const { healthcheck } = await import("../../node/server/healthcheck.ts");
    return () => healthcheck(undefined);
  }
  const alias = { ...targetOf(call).alias, accessKey: "" };
  const { callOnce } = await import("./requests.ts");
  return () => callOnce(call, { alias, bucket: "minio", key: "health/cluster" });
}
