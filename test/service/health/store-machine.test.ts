import assert from "node:assert/strict";
import { test } from "node:test";
import type { NodeId } from "../../../node/base/ids.ts";
import type { MemberRecord } from "../../../node/catalog/model/types.ts";
import type { RemoteView } from "../../../node/maintenance/health/remote-state.ts";
import { isLostWith, machineOfStore } from "../../../node/service/health/store-machine.ts";

const [n1, n2] = ["n1", "n2"] as NodeId[] as [NodeId, NodeId];
const member = (id: NodeId, machine: string, host: string) =>
  ({ id, machine, peer: { host, port: 9002 }, api: { host: "127.0.0.1", port: 9001 } }) as MemberRecord;
const store = (url: string, sharesDiskWith?: NodeId) => ({ record: { url }, sharesDiskWith }) as RemoteView;
const twoDisks = [member(n1, "nas", "10.0.0.1"), member(n2, "nas", "10.0.0.1")];
const twoMachines = [member(n1, "nas", "10.0.0.1"), member(n2, "Attic", "fd00::2")];

test("Store machine: an address or a name tells the machine, and a local store does only if there is one", () => {
  for (const [url, members, machine] of [
    ["http://10.0.0.1:9700", twoMachines, "nas"],
    ["http://[fd00::2]:9700", twoMachines, "Attic"],
    ["https://attic:9700", twoMachines, "Attic"],
    ["http://127.0.0.1:9700", twoMachines, undefined],
    ["http://localhost:9700", twoDisks, "nas"],
    ["file:", twoDisks, "nas"],
    ["https://s3.example", twoDisks, undefined],
  ] as const)
    assert.equal(machineOfStore(store(url).record, members), machine, url);
});

test("Store machine: a folder is lost with its whole machine, or with the disk that it shares", () => {
  const cluster = { members: twoDisks, up: [n1, n2] };
  assert.equal(isLostWith([n1], store("file:"), cluster), false);
  assert.equal(isLostWith([n1, n2], store("file:"), cluster), true);
  assert.equal(isLostWith([n1], store("file:"), { ...cluster, up: [n1] }), true);
  assert.equal(isLostWith([n1], store("file:", n1), cluster), true);
  assert.equal(isLostWith([n2], store("file:", n1), cluster), false);
});
