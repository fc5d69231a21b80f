import assert from "node:assert/strict";
import { test } from "node:test";
import { Invitations, type InvitationsOptions } from "../../../node/service/cluster/invitations.ts";
import { node } from "../../storage/support.ts";

test("Invitations: a joiner shares a machine only with a member that runs at its address now", () => {
  const at = (host: string) => ({ host, port: 19_000 });
  // n1 has moved away from its first address, and n2 is down.
  const members = ["10.0.0.1", "10.0.0.2"].map((host, index) => ({
    id: node(`n${index + 1}`),
    machine: host,
    peer: at(host),
  }));
  const invitations = new Invitations({
    self: { id: node("n1"), peer: at("10.0.0.11") },
    replication: { members: () => members },
    gossip: { of: (id: string) => ({ alive: id === "n1" }) },
    directory: { withLastKnownAddress: (member: unknown) => member },
  } as unknown as InvitationsOptions);

  const names = ["10.0.0.1", "10.0.0.2", "10.0.0.3", "10.0.0.11"].map((host) =>
    invitations.machineName(node("n3"), at(host)),
  );

  assert.deepEqual(names, ["10.0.0.1-n3", "10.0.0.2-n3", "10.0.0.3", "10.0.0.1"]);
});
