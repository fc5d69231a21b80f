/** A private network of containers, like the one that Compose makes for a project. Nothing outside it can be reached. */

import { spawn, spawnSync } from "node:child_process";
import { once } from "node:events";
import type { TestContext } from "node:test";

export interface Network {
  /** Returns the `setup` of a sandbox with this host name and this address in a /24. */
  connect(name: string, address: string): readonly string[];
}

const addBridge = "ip link add name bridge0 up type bridge";

/** The skip reason for tests that need a network; false if they can run. */
export function whyNoNetwork(): string | false {
  const trial = `${addBridge}; ip link add name one type veth peer name other; hostname trial`;
  const { status, stderr, error } = spawnSync("unshare", ["--net", "--uts", "sh", "-ec", trial], { encoding: "utf8" });
  return status === 0 ? false : `NOT RUN: cannot connect namespaces here: ${error?.message ?? stderr.trim()}`;
}

/** The network lasts until the test ends. */
export async function createNetwork(t: Pick<TestContext, "after">): Promise<Network> {
  // This process holds the bridge's namespace, and ends when its standard input closes.
  const holder = spawn("unshare", ["--net", "sh", "-ec", `${addBridge}; echo; cat`]);
  t.after(() => holder.stdin.end());
  await once(holder.stdout, "data");
  const namespace = `/proc/${holder.pid}/ns/net`;
  let links = 0;
  return {
    connect(name, address) {
      const link = `link${++links}`;
      return [
        `hostname ${name}`,
        `ip link add name eth0 type veth peer name ${link} netns ${namespace}`,
        `nsenter --net=${namespace} ip link set dev ${link} master bridge0 up`,
        `ip address add ${address}/24 dev eth0`,
        "ip link set dev eth0 up",
      ];
    },
  };
}
