import { DepositoError } from "../../../node/base/errors.ts";
import type { NodeId } from "../../../node/base/ids.ts";
import type { Command } from "../../../node/catalog/commands/command-types.ts";
import type { Replication } from "../../../node/consensus/types.ts";
import type { World } from "../world.ts";

/** Orders a command in the log, past the depot; whether it was decided is not waited for. */
export function proposeVia(world: World, node: NodeId | undefined, command: Command): void {
  const api = node && world.hosts.apis.get(node);
  if (api === undefined) return;
  const replication: Partial<Pick<Replication, "raft" | "propose">> = api.options.replication;
  api.process.run(() => {
    replication.propose?.(command).catch((error: unknown) => {
      if (!(error instanceof DepositoError)) world.hosts.onBug(`ordering ${command.type}`, error);
    });
  });
}
