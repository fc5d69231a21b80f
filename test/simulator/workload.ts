import { hash } from "node:crypto";
import type { Clock } from "../../node/base/clock.ts";
import { type DepositoError, hasCode } from "../../node/base/errors.ts";
import type { NodeId } from "../../node/base/ids.ts";
import type { Preconditions } from "../../node/catalog/commands/command-types.ts";
import { parseFileName } from "../../node/catalog/model/names.ts";
import type { FileRecord } from "../../node/catalog/model/types.ts";
import type { DepositRequest } from "../../node/service/request/file-requests.ts";
import { RequestIdempotency, type RequestIdentity } from "../../node/service/request/idempotency.ts";
import type { Service } from "../../node/service/service.ts";
import { checkHistory, type Invocation } from "../linearizability/checker.ts";
import type { FileOperation, FileResult } from "../linearizability/file-model.ts";
import { findStaleSighting, type Sighting } from "../linearizability/monotonic-reads.ts";
import { findWrongWinner } from "../linearizability/sole-winner.ts";
import { Archivist } from "./archivist.ts";
import { type Answer, bytesOf, type Credentials, callDoor, isRefusedUntilUpgraded } from "./client.ts";
import { Historian } from "./historian.ts";
import { joinParts } from "./joiner.ts";
import { leaveBehind } from "./moving.ts";
import { Publishers } from "./publishers.ts";
import { renameAgain } from "./renamer.ts";
import { SeededChance } from "./seeded-chance.ts";
import { noPreconditions } from "./simulated-client.ts";
import { uploadInParts } from "./uploader.ts";
import { Versioner } from "./versioner.ts";
import { must, Violation } from "./violation.ts";
import type { World } from "./world.ts";

type Meaning =
  | { readonly type: "result"; readonly result: FileResult }
  | { readonly type: "unknown" }
  | { readonly type: "without-effect" };

/** A client in the process of a door. */
interface Visit {
  readonly node: NodeId;
  readonly service: Service;
  readonly clock: Clock;
  readonly random: SeededChance;
  /** Where the client sends the request again until it has an answer. */
  readonly key: string | undefined;
  /** When it sent the request first. */
  readonly calledAt: number;
  /** The version of the file that the client is shown. */
  shown?: number;
}

const longestThinkMs = 1500;
/** How often all clients try to create the same name. */
const contestEveryMs = 4000;
/** Shorter windows forget a request before it is sent again. */
const longWindowEntries = 1000;
const unknown: Meaning = { type: "unknown" };

/** Clients at work, and the history of what each of them did and saw. */
export class Workload {
  readonly history: Invocation[] = [];
  readonly historian: Historian;
  /** Not in every world, like the next ones. */
  readonly publishers: Publishers | undefined;
  readonly archivist: Archivist | undefined;
  readonly versioner: Versioner | undefined;
  readonly #world: World;
  readonly #credentials: Credentials;
  readonly #names: string[];
  /** Files that are deposited once, and stay. */
  readonly #kept: readonly string[];
  /** Every value that was ever sent, by the digest of its bytes. */
  readonly #values = new Map<string, string>();
  readonly #uploaded: string[] = [];
  readonly #sightings: Sighting[] = [];
  #contests = 0;
  #sent = 0;
  #keys = 0;
  #isOver = false;

  constructor(world: World, credentials: Credentials) {
    this.#world = world;
    this.#credentials = credentials;
    this.historian = new Historian(world);
    const { others } = world.plan;
    this.publishers = others.includes("publishers") ? new Publishers(world) : undefined;
    this.archivist = others.includes("archivist") ? new Archivist(world) : undefined;
    this.versioner = others.includes("versioner") ? new Versioner(world) : undefined;
    this.#names = Array.from({ length: world.plan.names }, (_, at) => `f${at + 1}`);
    // A name that the older release does not know: it is refused until every node has the newer one.
    if (world.plan.upgradesAfter !== undefined) this.#names.push("folder/");
    this.#kept = Array.from({ length: world.plan.kept }, (_, at) => `kept-${at + 1}`);
  }

  /** All files, as a door shows them. */
  async recordsBy(service: Service): Promise<readonly FileRecord[]> {
    const { clientId, secret } = this.#credentials;
    const grant = await service.authenticate({ clientId, secret });
    const all = { prefix: "", delimiter: undefined, after: undefined, limit: 1000 };
    return (await service.list({ grant, ...all })).records;
  }

  get names(): readonly string[] {
    return [...this.#names, ...this.#kept];
  }

  /** The names that several clients tried to create. */
  get contested(): readonly string[] {
    return Array.from({ length: this.#contests }, (_, at) => contested(at + 1));
  }

  /** The names of files that were uploaded in parts, or were to be. */
  get uploaded(): readonly string[] {
    return this.#uploaded;
  }

  /** Works until `end` is called; resolves when every client has its last answer. */
  async run(): Promise<void> {
    const { plan } = this.#world;
    const clients = Array.from({ length: plan.clients }, (_, at) => this.#client(`c${at + 1}`));
    const keepers = this.#kept.map((name) => this.#keeper(name));
    if (plan.hurtsCopies) keepers.push(this.#upload());
    if (plan.others.includes("joiner")) keepers.push(joinParts(this.#world, () => this.#isOver));
    const renamed = `renamed-of-${plan.seed}`;
    this.#values.set(hash("sha256", bytesOf(renamed)), renamed);
    keepers.push(renameAgain(this.#world, this.#credentials, renamed, () => this.#isOver));
    for (const other of [this.historian, this.publishers, this.archivist, this.versioner])
      if (other !== undefined) keepers.push(other.run(() => this.#isOver));
    await Promise.all([...clients, ...keepers, leaveBehind(this.#world)]);
  }

  get clientId(): Credentials["clientId"] {
    return this.#credentials.clientId;
  }

  end(): void {
    this.#isOver = true;
  }

  /** One operation, recorded; its result, if it was learned. */
  async perform(
    process: string,
    node: NodeId,
    name: string,
    operation: FileOperation,
    random: SeededChance,
  ): Promise<FileResult | undefined> {
    const { timeline, trace, coverage } = this.#world;
    const calledAt = timeline.nowMs;
    const key = this.#drawKey(name, operation, random);
    const visit: Pick<Visit, "key" | "calledAt" | "shown"> = { key, calledAt };
    trace.note("call", process, node, name, operation.type, "value" in operation ? operation.value : "");
    // The same request each time.
    const drawn = () => (key === undefined ? random : new SeededChance(this.#world.plan.seed, key));
    const ask = (door: NodeId) =>
      callDoor(this.#world, door, (service, clock) =>
        this.#act(Object.assign(visit, { node: door, service, clock, random: drawn() }), name, operation),
      );
    let meaning = this.#meaningOf(await ask(node), operation, node);
    for (let again = 0; again < 4 && meaning.type === "unknown" && key !== undefined; again++) {
      await timeline.pause(random.skewed(1000));
      const other = random.pick(this.#world.nodes).id;
      const answer = await ask(other);
      // Where it is refused now, a former attempt may still be on its way.
      meaning = answer.type === "done" ? this.#meaningOf(answer, operation, other) : unknown;
    }
    trace.note("answer", process, meaning.type === "result" ? JSON.stringify(meaning.result) : meaning.type);
    const invocation = { process, name, operation, calledAt };
    switch (meaning.type) {
      case "without-effect":
        return undefined;
      case "unknown":
        coverage.count("outcomes unknown");
        this.history.push({ ...invocation, outcome: undefined });
        return undefined;
      case "result":
        this.history.push({ ...invocation, outcome: { returnedAt: timeline.nowMs, result: meaning.result } });
        this.#see(process, name, calledAt, visit.shown);
        return meaning.result;
    }
  }

  /** What clients may rely on, held against all that they saw. */
  judge(): void {
    this.publishers?.judge();
    const stale = findStaleSighting(this.#sightings);
    must("MonotonicReads", stale === undefined, () => stale ?? "");
    const wrong = findWrongWinner(this.history);
    must("SoleWinner", wrong === undefined, () => wrong ?? "");
    const verdict = checkHistory(this.history);
    must("Linearizable", verdict.type !== "violation", () => JSON.stringify(verdict));
    must("Linearizable", verdict.type === "linearizable", () => `undecided after ${verdict.steps} steps`);
  }

  #see(process: string, name: string, calledAt: number, version: number | undefined): void {
    if (version === undefined) return;
    this.#sightings.push({ process, name, calledAt, returnedAt: this.#world.timeline.nowMs, version });
  }

  async #client(process: string): Promise<void> {
    const { plan, timeline, nodes } = this.#world;
    const random = new SeededChance(plan.seed, `client ${process}`);
    /** What this client last saw or wrote under each name: what it compares with. */
    const seen = new Map<string, string>();
    const staysWithDoor = random.happens(0.5);
    let node = random.pick(nodes).id;
    let contest = 0;
    while (!this.#isOver) {
      await timeline.pause(Math.min(random.skewed(plan.thinkMs), longestThinkMs));
      if (timeline.nowMs >= (contest + 1) * contestEveryMs) {
        contest = Math.floor(timeline.nowMs / contestEveryMs);
        await this.#contest(process, contest, random);
        continue;
      }
      const name = random.pick(this.#names);
      // A client that keeps to one door also keeps to a leader that is cut off.
      if (!staysWithDoor || random.happens(0.02)) node = random.pick(nodes).id;
      if (random.happens(0.2)) {
        await this.#besides(process, node, name, random);
        continue;
      }
      const operation = this.#choose(process, seen.get(name), random);
      const result = await this.perform(process, node, name, operation, random);
      if (result?.type === "found") seen.set(name, result.value);
      else if (result?.type === "deposited" && "value" in operation) seen.set(name, operation.value);
    }
  }

  /** Keeps one file: changes its count now and then, or sends the same bytes again, and seldom reads them. */
  async #keeper(name: string): Promise<void> {
    const { plan, timeline, nodes } = this.#world;
    const random = new SeededChance(plan.seed, `keeper ${name}`);
    const deposit = { type: "deposit", value: `${name}-of-${plan.seed}` } as const;
    while (!this.#isOver) {
      const node = random.pick(nodes).id;
      const lot = random.next();
      if (lot < 0.5) await this.#besides(name, node, name, random);
      else await this.perform(name, node, name, lot < 0.95 ? deposit : { type: "retrieve" }, random);
      await timeline.pause(random.between(200, 4000));
    }
  }

  /** Files that come in parts, which are read when all is quiet. */
  async #upload(): Promise<void> {
    const note = (upload: Invocation) => {
      this.#uploaded.push(upload.name);
      this.#values.set(hash("sha256", bytesOf(upload.name)), upload.name);
      this.history.push(upload);
    };
    await uploadInParts(this.#world, this.#credentials, () => this.#isOver, note);
  }

  /** Clients that come here at about the same time all try to create the same name, through any door. */
  async #contest(process: string, number: number, random: SeededChance): Promise<void> {
    this.#contests = Math.max(this.#contests, number);
    const door = random.pick(this.#world.nodes).id;
    const value = `${process}-contest`;
    const result = await this.perform(process, door, contested(number), { type: "create", value }, random);
    if (result?.type === "deposited") this.#world.coverage.count("contests won");
    if (result?.type === "precondition-failed") this.#world.coverage.count("contests lost");
  }

  /** Nearly every value is new, so that each read tells which deposit it saw. */
  #choose(process: string, expected: string | undefined, random: SeededChance): FileOperation {
    const lot = random.next();
    this.#sent += 1;
    const value = random.happens(0.03) ? "" : `${process}-${this.#sent}`;
    if (lot < 0.4) return { type: "retrieve" };
    if (lot < 0.6) return { type: "deposit", value };
    if (lot < 0.7) return { type: "create", value };
    if (lot < 0.8) return { type: "delete" };
    return expected === undefined ? { type: "deposit", value } : { type: "compare-and-set", expected, value };
  }

  /** Requests outside the model of a file: their errors are checked against the contract, and the versions that they show. */
  async #besides(process: string, node: NodeId, name: string, random: SeededChance): Promise<void> {
    const { clientId, secret } = this.#credentials;
    const replicas = this.#drawReplicas(random);
    const isEdit = random.happens(0.8);
    const calledAt = this.#world.timeline.nowMs;
    const answer = await callDoor(this.#world, node, async (service) => {
      if (!isEdit) {
        const grant = await service.authenticate({ clientId, secret });
        return (await service.list({ grant, prefix: "", delimiter: undefined, after: undefined, limit: 100 })).records;
      }
      const record = await service.edit({
        name: parseFileName(name),
        metadata: { replicas },
        preconditions: noPreconditions,
        ...(await this.#asked({ service, key: undefined }, name, "edit")),
      });
      return [record];
    });
    for (const shown of answer.type === "done" ? answer.value : [])
      this.#see(process, shown.name, calledAt, shown.version);
    const expected = ["no-quorum", "file-not-found", "not-enough-nodes", "not-enough-space", "too-many-requests"];
    if (answer.type === "failed" && !expected.includes(answer.error.code))
      this.#surprise(node, "edit or list", answer.error);
  }

  /** For half of the changes, which are sent again until their outcome is known, and count once. Keepers send anew. */
  #drawKey(name: string, operation: FileOperation, random: SeededChance): string | undefined {
    if (this.#kept.includes(name)) return undefined;
    const { commandWindowEntries } = this.#world.plan.tuning;
    if (operation.type === "retrieve" || random.happens(0.5) || commandWindowEntries < longWindowEntries)
      return undefined;
    this.#keys += 1;
    return `request-${this.#keys}`;
  }

  /** As a door does it for each change: begun by what its node has applied, and decided by the log. */
  async #asked(
    { service, key }: Pick<Visit, "service" | "key">,
    name: string,
    operation: RequestIdentity["operation"],
  ) {
    const { grant, confirm } = await service.authenticateOptimistically(this.#credentials);
    const idempotency =
      key === undefined ? undefined : new RequestIdempotency({ grant, name: parseFileName(name), operation, key });
    return { confirm, grant, idempotency };
  }

  #drawReplicas(random: SeededChance): number {
    const { nodes, minReplicas } = this.#world.plan;
    return minReplicas + random.int(nodes - minReplicas + 1);
  }

  async #act(at: Visit, name: string, operation: FileOperation): Promise<FileResult> {
    const fileName = parseFileName(name);
    const { service } = at;
    switch (operation.type) {
      case "deposit":
        return this.#deposit(at, name, operation.value, noPreconditions);
      case "create":
        return this.#deposit(at, name, operation.value, { ...noPreconditions, ifNoneMatch: { type: "any" } });
      case "compare-and-set": {
        const tag = `"${hash("sha256", bytesOf(operation.expected))}"`;
        const ifMatch = { type: "tags", tags: [tag] } as const;
        return this.#deposit(at, name, operation.value, { ...noPreconditions, ifMatch });
      }
      case "delete":
        await service.remove(fileName, { ...noPreconditions, ...(await this.#asked(at, name, "remove")) });
        return { type: "deleted" };
      case "retrieve":
        return { type: "found", value: await this.#retrieve(at, name) };
    }
  }

  async #deposit(visit: Visit, name: string, value: string, preconditions: Preconditions): Promise<FileResult> {
    const { service, clock, random, calledAt } = visit;
    const { coverage } = this.#world;
    const bytes = bytesOf(value);
    const sha256 = hash("sha256", bytes);
    this.#values.set(sha256, value);
    const request: DepositRequest = {
      ...(await this.#asked(visit, name, "deposit")),
      name: parseFileName(name),
      body: pieces(bytes, clock, random),
      declaredBytes: random.happens(0.7) ? bytes.length : undefined,
      declaredSha256: random.happens(0.5) ? (sha256 as DepositRequest["declaredSha256"]) : undefined,
      metadata: { replicas: random.happens(0.7) ? this.#drawReplicas(random) : undefined },
      preconditions,
      expectsContinue: random.happens(0.2),
      requestBody: () => undefined,
    };
    const { outcome, record } = await service.deposit(request);
    visit.shown = record.version;
    coverage.count("deposits acknowledged");
    if (bytes.length > 65_536) coverage.count("bytes streamed");
    if (record.blob.sha256 !== sha256)
      throw new Violation("Oracle", `a deposit of ${sha256} answered ${record.blob.sha256}`);
    this.#world.checks.acknowledged(record, calledAt);
    // Bytes that were lost with their disks are stored anew when they come again.
    const isSame = outcome === "replicas-changed" || (outcome === "replaced" && this.#kept.includes(name));
    return { type: "deposited", how: isSame ? "unchanged" : outcome };
  }

  /** The value that stands there, told by the digest; every byte that came is held against it. */
  async #retrieve(visit: Visit, name: string): Promise<string> {
    const { node, service, random } = visit;
    const { record, read } = await service.retrieve(await service.authenticate(this.#credentials), parseFileName(name));
    visit.shown = record.version;
    const value = this.#values.get(record.blob.sha256);
    if (value === undefined) throw new Violation("Oracle", `${name} has bytes that were not deposited`);
    const whole = bytesOf(value);
    const start = random.happens(0.3) ? random.int(whole.length + 1) : 0;
    const end = random.happens(0.3) ? start + random.int(whole.length - start + 1) : whole.length;
    let at = start;
    try {
      for await (const chunk of read({ start, end }, new AbortController().signal)) {
        if (!whole.subarray(at, at + chunk.length).equals(chunk))
          throw new Violation("Oracle", `wrong bytes of ${name} from ${at} on`);
        at += chunk.length;
      }
    } catch (error) {
      if (hasCode(error, "file-lost")) this.#world.checks.calledLost(record, node);
      throw error;
    }
    if (at !== end) throw new Violation("Oracle", `${name}: ${at - start} bytes of [${start}, ${end})`);
    return value;
  }

  #meaningOf(answer: Answer<FileResult>, operation: FileOperation, node: NodeId): Meaning {
    switch (answer.type) {
      case "done":
        return { type: "result", result: answer.value };
      case "lost":
        return unknown;
      case "not-sent":
        return { type: "without-effect" };
      case "failed":
        return this.#meaningOfError(answer.error, operation, node);
    }
  }

  #meaningOfError(error: DepositoError, operation: FileOperation, node: NodeId): Meaning {
    const { coverage } = this.#world;
    switch (error.code) {
      case "no-quorum":
        coverage.count("no-quorum (503)");
        return isRefusedUntilUpgraded(error) ? { type: "without-effect" } : unknown;
      case "file-lost":
      case "not-enough-nodes":
        coverage.count("not-enough-nodes (503)");
        return operation.type === "delete" ? this.#surprise(node, operation.type, error) : { type: "without-effect" };
      case "not-enough-space":
        coverage.count("not-enough-space (507)");
        return { type: "without-effect" };
      case "too-many-requests":
        return { type: "without-effect" };
      case "precondition-failed":
        coverage.count("preconditions failed");
        return { type: "result", result: { type: "precondition-failed" } };
      case "file-not-found":
        return { type: "result", result: { type: "missing" } };
      default:
        return this.#surprise(node, operation.type, error);
    }
  }

  #surprise(node: NodeId, what: string, error: DepositoError): Meaning {
    this.#world.fail(
      new Violation("Contract", `${what} through ${node} was answered ${error.code}: ${error.message}`, {
        cause: error,
      }),
    );
    return unknown;
  }
}

function contested(number: number): string {
  return `contest-${number}`;
}

/** A body as it comes in: in a few pieces, sometimes slowly. */
async function* pieces(bytes: Buffer, clock: Clock, random: SeededChance): AsyncGenerator<Uint8Array> {
  const isSlow = random.happens(0.1);
  const pieceBytes = random.pick([1 << 12, 1 << 16, 1 << 20]);
  for (let at = 0; at < bytes.length; at += pieceBytes) {
    if (isSlow) await new Promise<void>((resolve) => clock.after(random.skewed(10), resolve));
    yield bytes.subarray(at, at + pieceBytes);
  }
}
