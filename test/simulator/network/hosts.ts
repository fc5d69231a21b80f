import type { ApiOptions } from "../../../node/api/options.ts";
import type { NodeId } from "../../../node/base/ids.ts";
import type { PeerPortOptions } from "../../../node/peers/peer-port.ts";
import type { PeerConnection } from "../../../node/peers/transport/connection.ts";
import type { PeerAuthenticator } from "../../../node/peers/transport/peer-authenticator.ts";
import type { PeerFrame } from "../../../node/peers/types.ts";
import type { Coverage } from "../coverage.ts";
import type { SeededRandom } from "../runtime/seeded-random.ts";
import type { SimulatedProcess } from "../runtime/simulated-process.ts";
import type { Timeline } from "../runtime/timeline.ts";
import type { Trace } from "../runtime/trace.ts";
import type { Links, NetworkProfile } from "./links.ts";

/** A process that answers peers. */
export interface PeerPort {
  readonly process: SimulatedProcess;
  readonly membership: PeerAuthenticator;
  readonly options: PeerPortOptions;
  /** What callers have open here. */
  readonly connections: Set<PeerConnection>;
}

/** A process that answers clients. */
export interface ApiListener {
  readonly process: SimulatedProcess;
  readonly options: ApiOptions;
}

/** All hosts of one world, what listens on each, and the ways between them. A node's host has the node's name. */
export interface SimulatedHosts {
  readonly timeline: Timeline;
  readonly links: Links;
  readonly random: SeededRandom;
  /** Replaced once by better ones, for the quiet end. */
  profile: NetworkProfile;
  /** How long a closing door takes to finish its requests. */
  drainMs: number;
  readonly coverage: Coverage;
  readonly trace: Trace;
  readonly ports: Map<NodeId, PeerPort>;
  readonly apis: Map<NodeId, ApiListener>;
  /** A frame leaves its node: whatever it promises is promised now. */
  readonly onSent: (from: NodeId, to: NodeId, frame: PeerFrame) => void;
  /** Something that production would log as a bug. */
  readonly onBug: (where: string, error: unknown) => void;
}
