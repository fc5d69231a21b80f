// Runs a node in a child process that a test can kill. Reads {self, members} from stdin and writes its port to stdout.
import type { AddressInfo } from "node:net";
import { json } from "node:stream/consumers";
import { PeerCluster, startNode } from "./nodes.ts";

const { self, members } = (await json(process.stdin)) as {
  readonly self: Parameters<typeof startNode>[1];
  readonly members: readonly (typeof PeerCluster.prototype.members extends Map<infer K, infer V>
    ? readonly [K, V]
    : never)[];
};
const cluster = new PeerCluster();
for (const [id, member] of members) cluster.members.set(id, member);
const node = await startNode(cluster, self);
process.stdout.write(`${(node.server.address() as AddressInfo).port}\n`);
