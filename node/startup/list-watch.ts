/**
 * Keeps asking the listed machines on which no member is known to run. `surveyList` decides what their answers mean.
 * While a member runs at every listed address, nothing is sent.
 */

import { formatAddress } from "../base/addresses.ts";
import { repeatEvery } from "../base/clock.ts";
import { asExpectedError } from "../base/errors.ts";
import type { NodeId } from "../base/ids.ts";
import type { Address, MemberInfo, MemberRecord } from "../catalog/model/types.ts";
import { hasSeveralMachines, machineOf } from "../catalog/placement/machines.ts";
import { type ListSurvey, type Sighting, surveyList } from "../consensus/membership/list-survey.ts";
import type { ReplicatedCatalog } from "../consensus/replicated-catalog.ts";
import type { ListView } from "../maintenance/health/listed-members.ts";
import { Inquiry, type MemberIntroduction } from "../peers/invitations/inquiry.ts";
import type { PeerClient } from "../peers/types.ts";
import type { ListedPeer, ListedPeers, NodeContext } from "./node-context.ts";

const askEveryMs = 2000;
/** How long a caller is remembered that this node cannot ask. A caller's round may wait 20 s for a paused machine. */
const callerMs = 30_000;
/** A machine refuses everybody for a moment while it redeems its invitation. */
const toleratedRefusals = 2;

interface Parts extends ListView {
  readonly list: ListedPeers;
  readonly self: MemberInfo;
  readonly replicated: Pick<ReplicatedCatalog, "members" | "roster" | "raft">;
  readonly peers: Pick<PeerClient, "hello">;
}

interface WatchedMachine extends ListedPeer {
  readonly inquiry: Inquiry;
  /** In consecutive rounds. */
  refusals: number;
}

export class ListWatch {
  /** The result of the latest round. */
  survey: ListSurvey = { alerts: [], contacts: [], blank: [] };
  readonly #context: NodeContext;
  readonly #parts: Parts;
  readonly #machines: readonly WatchedMachine[];
  /** By machine. A caller need not be in this node's list. */
  readonly #callers = new Map<string, { readonly answer: MemberIntroduction; readonly atMs: number }>();
  #isClosed = false;

  constructor(context: NodeContext, parts: Parts) {
    const { environment, resources, fatal } = context;
    this.#context = context;
    this.#parts = parts;
    this.#machines = parts.list.machines.map((machine) => ({
      ...machine,
      inquiry: new Inquiry(machine.peer, parts.list.secret.text, environment.clock),
      refusals: 0,
    }));
    let isAsking = false;
    const stop = repeatEvery(environment.clock, askEveryMs, () => {
      if (isAsking) return;
      isAsking = true;
      this.#askAll().then(() => (isAsking = false), fatal);
    });
    resources.defer(() => {
      this.#isClosed = true;
      stop();
    });
  }

  /** Answers the introduction of another machine. */
  greet(caller: MemberIntroduction): MemberIntroduction {
    this.#callers.set(caller.machine, { answer: caller, atMs: this.#context.environment.clock.monotonicMs() });
    return this.#introductionOf();
  }

  /** The members whose machines run with empty disks. The list has the address of only one disk of each machine. */
  blankNodes(): readonly NodeId[] {
    const members = this.#parts.replicated.members();
    const listed = this.#machines.map(({ peer }) => formatAddress(peer));
    const blank = members.filter((member) => this.survey.blank.includes(this.#addressOf(member)));
    const isFurtherDisk = (member: MemberRecord) =>
      !listed.includes(this.#addressOf(member)) && blank.some((each) => machineOf(each) === machineOf(member));
    return [...blank, ...members.filter(isFurtherDisk)].map(({ id }) => id);
  }

  async #askAll(): Promise<void> {
    const { environment, logger } = this.#context;
    const asked = await Promise.all(this.#machines.map(async (each) => ({ ...each, answer: await this.#ask(each) })));
    if (this.#isClosed) return;
    const answered = asked.flatMap(({ peer, answer }) => (answer === undefined ? [] : { peer, answer }));
    for (const { answer } of answered) this.#callers.delete(answer.machine);
    for (const [machine, { atMs }] of this.#callers)
      if (environment.clock.monotonicMs() - atMs >= callerMs) this.#callers.delete(machine);
    const self = this.#introductionOf();
    // A fellow member that has moved since its call must not be taken for a copy of itself.
    const strangers = [...this.#callers.values()].filter(({ answer }) => answer.clusterId !== self.clusterId);
    const sightings = [...answered, ...strangers.map(({ answer }) => ({ peer: undefined, answer }))];
    const known = this.survey.alerts.map((alert) => JSON.stringify(alert));
    this.survey = surveyList(self, sightings, !hasSeveralMachines(this.#parts.replicated.members()));
    const news = this.survey.alerts.filter((alert) => !known.includes(JSON.stringify(alert)));
    for (const { message, ...fields } of news) logger.error(fields, message);
  }

  /** Returns undefined if the machine is down or starting. */
  async #ask(machine: WatchedMachine): Promise<Sighting["answer"] | undefined> {
    const { replicated, gossipOf } = this.#parts;
    const { name, peer, inquiry, refusals } = machine;
    machine.refusals = 0;
    const member = replicated
      .members()
      .find((each) => this.#addressOf(each) === formatAddress(peer) && gossipOf(each.id)?.alive === true);
    if (member !== undefined) return this.#introductionOf(member, name);
    try {
      return await inquiry.introduce(this.#introductionOf());
    } catch (error) {
      if (asExpectedError(error).code !== "not-a-member" || !(await this.#isOutsider(peer))) return undefined;
      machine.refusals = refusals + 1;
      return machine.refusals > toleratedRefusals ? { type: "refusal", machine: name } : undefined;
    }
  }

  /**
   * A member refuses introductions too, if it has no list or a newer root password. `hello` announces
   * this node's address, so only a node that a leader has accepted may use it to find out.
   */
  async #isOutsider(peer: Address): Promise<boolean> {
    const { replicated, peers } = this.#parts;
    if (this.#isClosed || replicated.raft().leader === undefined) return false;
    const { clusterId } = replicated.roster();
    return await peers.hello(peer).then(
      ({ roster }) => roster !== undefined && roster.clusterId !== clusterId,
      (error: unknown) => asExpectedError(error).code === "not-a-member",
    );
  }

  #introductionOf({ id, incarnation } = this.#parts.self, machine = this.#parts.list.own): MemberIntroduction {
    return { type: "member", machine, clusterId: this.#parts.replicated.roster().clusterId, node: id, incarnation };
  }

  #addressOf(member: MemberRecord): string {
    return formatAddress(this.#parts.peerAddressOf(member)).toLowerCase();
  }
}
