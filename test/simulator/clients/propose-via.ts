/** Proposes a command directly to the log, bypassing the service layer. */

import { DepositoError } from "../../../node/base/errors.ts";
import type { NodeId } from "../../../node/base/ids.ts";
import type { Command } from "../../../node/catalog/commands/command-types.ts";
import type { Replication } from "../../../node/consensus/types.ts";
import type { World } from "../world.ts";

/** Does not wait for the outcome. */
export function proposeVia(world: World, node: NodeId | undefined, command: Command): void {
  const api = node && world.hosts.apis.get(node);
  if (api === undefined) return;
  const replication: Partial<Pick<Replication, "raft" | "propose">> = api.options.replication;
  api.process.run(() => {
    replication.propose?.(command).catch((error: unknown) => {
      if (!(error instanceof DepositoError)) world.hosts.onBug(`proposing ${command.type}`, error);
    });
  });
}
