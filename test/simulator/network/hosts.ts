/** The shared state of the simulated network: its links, and the listeners on each host. */

import type { ApiOptions } from "../../../node/api/options.ts";
import type { NodeId } from "../../../node/base/ids.ts";
import type { PeerPortOptions } from "../../../node/peers/peer-port.ts";
import type { PeerConnection } from "../../../node/peers/transport/connection.ts";
import type { PeerAuthenticator } from "../../../node/peers/transport/peer-authenticator.ts";
import type { PeerFrame } from "../../../node/peers/types.ts";
import type { RemoteStore } from "../../../node/remote/types.ts";
import type { Coverage } from "../coverage.ts";
import type { SeededRandom } from "../runtime/seeded-random.ts";
import type { SimulatedProcess } from "../runtime/simulated-process.ts";
import type { Timeline } from "../runtime/timeline.ts";
import type { Trace } from "../runtime/trace.ts";
import type { Links, NetworkProfile } from "./links.ts";
import type { SimulatedReceiver } from "./receiver.ts";

/** A process that listens for peers. */
export interface PeerPort {
  readonly process: SimulatedProcess;
  readonly membership: PeerAuthenticator;
  readonly options: PeerPortOptions;
  /** The open incoming connections. */
  readonly connections: Set<PeerConnection>;
}

/** A process that listens for clients. */
export interface ApiListener {
  readonly process: SimulatedProcess;
  readonly options: ApiOptions;
}

/** Each host is named after its node. */
export interface SimulatedHosts {
  readonly timeline: Timeline;
  readonly links: Links;
  readonly random: SeededRandom;
  /** Replaced by a fault-free profile for the final checks. */
  profile: NetworkProfile;
  /** How long a closing API takes to finish its requests. */
  drainMs: number;
  readonly coverage: Coverage;
  readonly trace: Trace;
  readonly ports: Map<NodeId, PeerPort>;
  readonly apis: Map<NodeId, ApiListener>;
  /** The receivers of webhooks, by URL. */
  readonly receivers: Map<string, SimulatedReceiver>;
  readonly connectToBucket: (name: string, process: SimulatedProcess) => RemoteStore;
  /** Called when a frame leaves its node. From then on, the vote or acknowledgement in it is binding. */
  readonly onSent: (from: NodeId, to: NodeId, frame: PeerFrame) => void;
  /** Called for an error that production would log as a bug. */
  readonly onBug: (where: string, error: unknown) => void;
}
