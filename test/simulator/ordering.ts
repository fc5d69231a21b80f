import { DepositoError } from "../../node/base/errors.ts";
import type { NodeId } from "../../node/base/ids.ts";
import type { Command } from "../../node/catalog/commands/command-types.ts";
import type { Replication } from "../../node/consensus/types.ts";
import type { World } from "./world.ts";

/** Orders a command in the log, past the depot; whether it was decided is not waited for. */
export function orderThrough(world: World, node: NodeId | undefined, command: Command): void {
  const door = node && world.hosts.doors.get(node);
  if (door === undefined) return;
  const replication: Partial<Pick<Replication, "raft" | "propose">> = door.options.replication;
  door.process.run(() => {
    replication.propose?.(command).catch((error: unknown) => {
      if (!(error instanceof DepositoError)) world.hosts.onBug(`ordering ${command.type}`, error);
    });
  });
}
