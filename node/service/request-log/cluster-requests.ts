/** Reads the request logs of all nodes, and merges them. Needs no majority. */

import { DepositoError } from "../../base/errors.ts";
import type { ClientId, NodeId } from "../../base/ids.ts";
import type {
  FailedRequest,
  LivePosition,
  RecordFilter,
  RequestLogQuery,
  RequestLogResponse,
  RequestRecord,
  RequestScope,
  RequestTotals,
} from "../../base/telemetry/request-record.ts";
import type { KeyUseRecorder } from "../access/key-use-recorder.ts";
import type { ServiceOptions } from "../options.ts";
import { askPeer } from "../request/ask-peer.ts";
import type { Grant } from "../request/grant.ts";
import { requireFullAccess } from "../request/permissions.ts";
import { activityMinutes, minuteMs } from "./activity.ts";
import { RequestLog } from "./request-log.ts";

type Options = Pick<ServiceOptions, "self" | "replication" | "gossip" | "peers" | "clock">;
type Gathered<Fields> = Promise<Fields & { silentNodes: string[] }>;

export class ClusterRequests {
  /** This node's log, to which its APIs write. */
  readonly local: RequestLog;
  readonly #options: Options;
  readonly #uses: KeyUseRecorder;

  constructor(options: Options, uses: KeyUseRecorder) {
    this.local = new RequestLog(options.clock, (scope) => uses.pendingUses(scope));
    this.#uses = uses;
    this.#options = options;
  }

  /**
   * Returns the client whose requests the grant may see, or undefined for all. The admin token has no grant.
   * @throws {DepositoError} `forbidden`
   */
  scopeOf(grant: Grant | undefined): ClientId | undefined {
    if (grant === undefined || grant.isOperator) return undefined;
    requireFullAccess(grant, "see recent requests");
    return grant.clientId;
  }

  /** Newest first. */
  async failures(scope: RequestScope, filter: RecordFilter): Gathered<{ failures: FailedRequest[] }> {
    const { responses, silentNodes } = await this.#askAll(() => ({ type: "failures", scope, filter }));
    const failures = responses.flatMap((response) => response.failures ?? []);
    return { failures: failures.sort(byTime).reverse(), silentNodes };
  }

  /**
   * The requests since the call that returned `cursor`, oldest first. A call without a cursor only starts the watch.
   * @throws {DepositoError} `invalid-query`
   */
  async live(
    scope: RequestScope,
    filter: RecordFilter,
    cursor?: string,
  ): Gathered<{ requests: RequestRecord[]; missed: number; cursor: string }> {
    const positions = parseCursor(cursor);
    const { responses, silentNodes } = await this.#askAll((node) => ({
      type: "live",
      scope,
      filter,
      after: positions.get(node),
    }));
    // A silent node keeps its position.
    for (const { node, live } of responses) if (live !== undefined) positions.set(node, live.position);
    return {
      requests: responses.flatMap(({ live }) => live?.requests ?? []).sort(byTime),
      missed: responses.reduce((sum, { live }) => sum + (live?.missed ?? 0), 0),
      cursor: formatCursor(positions),
      silentNodes,
    };
  }

  /** The last hour, oldest first. The last minute is the current one. */
  async activity(scope: RequestScope): Gathered<{ minutes: (RequestTotals & { at: string })[] }> {
    const nowMs = this.#options.clock.wallMs();
    const { responses, silentNodes } = await this.#askAll(() => ({ type: "activity", scope, nowMs }));
    const firstMinute = Math.floor(nowMs / minuteMs) - activityMinutes + 1;
    const minutes = Array.from({ length: activityMinutes }, (_, index) => {
      const total = (field: keyof RequestTotals) =>
        responses.reduce((sum, { activity }) => sum + (activity?.[index]?.[field] ?? 0), 0);
      return {
        at: new Date((firstMinute + index) * minuteMs).toISOString(),
        requests: total("requests"),
        errors: total("errors"),
        receivedBytes: total("receivedBytes"),
        sentBytes: total("sentBytes"),
      };
    });
    return { minutes, silentNodes };
  }

  /**
   * Call it before showing when the keys of a client were last used, or without a scope the clients. The uses of a
   * silent node are missing until it writes them.
   */
  async gatherUses(scope: RequestScope): Promise<void> {
    const { responses } = await this.#askAll(() => ({ type: "uses", scope }));
    for (const { node, uses = [] } of responses) if (node !== this.#options.self) this.#uses.adopt(uses);
  }

  async #askAll(
    queryFor: (node: NodeId) => RequestLogQuery,
  ): Gathered<{ responses: (RequestLogResponse & { node: NodeId })[] }> {
    const members = this.#options.replication.members();
    const all = await Promise.all(
      members.map(async ({ id }) => ({ node: id, response: await this.#ask(id, queryFor(id)) })),
    );
    return {
      responses: all.flatMap(({ node, response }) => (response === undefined ? [] : [{ node, ...response }])),
      silentNodes: all.filter(({ response }) => response === undefined).map(({ node }) => node),
    };
  }

  async #ask(node: NodeId, query: RequestLogQuery): Promise<RequestLogResponse | undefined> {
    const { self, peers } = this.#options;
    if (node === self) return this.local.read(query);
    return await askPeer(this.#options, node, (signal) => peers.requests(node, query, signal));
  }
}

function byTime(one: RequestRecord, other: RequestRecord): number {
  return Number(one.at > other.at) - Number(one.at < other.at);
}

/** A cursor holds a position for each node, so that any node can continue it. It grants nothing. */
function formatCursor(positions: ReadonlyMap<string, LivePosition>): string {
  return [...positions].map(([node, { startedAtMs, sequence }]) => `${node}.${startedAtMs}.${sequence}`).join("~");
}

function parseCursor(cursor: string | undefined): Map<string, LivePosition> {
  const positions = new Map<string, LivePosition>();
  for (const part of cursor ? cursor.split("~") : []) {
    const [, node, startedAtMs, sequence] = /^(.{1,128})\.(\d{1,15})\.(\d{1,15})$/.exec(part) ?? [];
    if (node === undefined)
      throw new DepositoError("invalid-query", "'cursor' is malformed: send the cursor of the last response, or none");
    positions.set(node, { startedAtMs: Number(startedAtMs), sequence: Number(sequence) });
  }
  return positions;
}
