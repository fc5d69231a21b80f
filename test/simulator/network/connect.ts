/** Simulates dialing a peer, including the handshake in which each side checks the other's identity. */

import { DepositoError } from "../../../node/base/errors.ts";
import type { NodeId } from "../../../node/base/ids.ts";
import type { PeerDirectory } from "../../../node/peers/peer-directory.ts";
import { refusalFor } from "../../../node/peers/peer-port.ts";
import type { DialTarget } from "../../../node/peers/transport/handshake.ts";
import type { Caller } from "../../../node/peers/transport/peer-authenticator.ts";
import { errorOfRefusal } from "../../../node/peers/transport/refusal.ts";
import type { SimulatedProcess } from "../runtime/simulated-process.ts";
import type { PeerPort, SimulatedHosts } from "./hosts.ts";

/** How long a caller waits for a connection. */
const connectTimeoutMs = 3000;

/**
 * Connects to the process that listens at an address. If it admits the caller, `accept` sets up the connection there.
 */
export function connect<T>(
  hosts: SimulatedHosts,
  process: SimulatedProcess,
  { directory }: { readonly directory: PeerDirectory },
  { to, address, purpose, signal }: DialTarget,
  accept: (port: PeerPort, caller: Caller) => { readonly opened: T; readonly close: () => void },
): Promise<T> {
  const host = address.host as NodeId;
  const { promise, resolve, reject } = Promise.withResolvers<T>();
  const fail = (reason: string, code?: string) => {
    const cause = Object.assign(new Error(reason), { code });
    reject(new DepositoError("peer-unreachable", `node ${host}: ${reason}`, { cause }));
  };
  let isSettled = false;
  const cancel = process.clock.after(connectTimeoutMs, () => fail("does not respond"));
  const abort = () => reject(signal.reason);
  signal.addEventListener("abort", abort);
  const respond = (task: () => void) => hosts.links.deliver(host, process.node, () => process.run(task));
  const { nodeId, incarnation, clusterId } = directory.self;
  hosts.links.deliver(process.node, host, () => {
    const port = hosts.ports.get(host);
    if (port === undefined) return respond(() => fail("connection refused", "ECONNREFUSED"));
    port.process.run(() => {
      if (process.isDead) return; // the caller exited while the listening process was paused
      const caller = { nodeId, incarnation, clusterId, to };
      const refusal = refusalFor(port.options, port.membership, caller, purpose);
      if (refusal !== undefined) return respond(() => reject(errorOfRefusal(`node ${host}`, refusal)));
      const { opened, close } = accept(port, caller);
      const remoteIncarnation = port.options.directory.self.incarnation;
      respond(() => {
        if (to !== undefined && !directory.isMember(to, remoteIncarnation)) {
          reject(new DepositoError("not-a-member", `the node at ${host} is not the expected member`));
          isSettled = true;
        }
        if (isSettled) close();
        else resolve(opened);
      });
    });
  });
  return promise.finally(() => {
    isSettled = true;
    cancel();
    signal.removeEventListener("abort", abort);
  });
}
