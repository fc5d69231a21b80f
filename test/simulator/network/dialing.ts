import { DepositoError } from "../../../node/base/errors.ts";
import type { NodeId } from "../../../node/base/ids.ts";
import type { PeerDirectory } from "../../../node/peers/peer-directory.ts";
import { refusalFor } from "../../../node/peers/peer-port.ts";
import type { DialTarget } from "../../../node/peers/transport/handshake.ts";
import type { Caller } from "../../../node/peers/transport/peer-authenticator.ts";
import { errorOfRefusal } from "../../../node/peers/transport/refusal.ts";
import type { SimulatedProcess } from "../simulated-process.ts";
import type { PeerPort, SimulatedHosts } from "./hosts.ts";

/** How long a caller waits for a connection. */
const connectMs = 3000;

/** Opens a connection to the process that answers at an address, which `accept` serves, once each end has accepted the other. */
export function reach<T>(
  hosts: SimulatedHosts,
  process: SimulatedProcess,
  { directory }: { readonly directory: PeerDirectory },
  { to, address, purpose, signal }: DialTarget,
  accept: (port: PeerPort, caller: Caller) => { readonly opened: T; readonly close: () => void },
): Promise<T> {
  const host = address.host as NodeId;
  const { promise, resolve, reject } = Promise.withResolvers<T>();
  const fail = (why: string, code?: string) => {
    const cause = Object.assign(new Error(why), { code });
    reject(new DepositoError("peer-unreachable", `node ${host}: ${why}`, { cause }));
  };
  let isOver = false;
  const cancel = process.clock.after(connectMs, () => fail("does not answer"));
  const abort = () => reject(signal.reason);
  signal.addEventListener("abort", abort);
  const back = (task: () => void) => hosts.links.carry(host, process.node, () => process.run(task));
  const { nodeId, incarnation, clusterId } = directory.self;
  hosts.links.carry(process.node, host, () => {
    const port = hosts.ports.get(host);
    if (port === undefined) return back(() => fail("connection refused", "ECONNREFUSED"));
    port.process.run(() => {
      if (process.isDead) return; // the other process was paused meanwhile
      const caller = { nodeId, incarnation, clusterId, to };
      const refusal = refusalFor(port.options, port.membership, caller, purpose);
      if (refusal !== undefined) return back(() => reject(errorOfRefusal(`node ${host}`, refusal)));
      const { opened, close } = accept(port, caller);
      const answering = port.options.directory.self.incarnation;
      back(() => {
        if (to !== undefined && !directory.isMember(to, answering)) {
          reject(new DepositoError("not-a-member", `what answered in place of ${host} is another`));
          isOver = true;
        }
        if (isOver) close();
        else resolve(opened);
      });
    });
  });
  return promise.finally(() => {
    isOver = true;
    cancel();
    signal.removeEventListener("abort", abort);
  });
}
