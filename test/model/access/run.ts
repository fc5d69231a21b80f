/** Runs an access sequence against a node, the model of accounts and the checks of confinement. */
import assert from "node:assert/strict";
import * as fc from "fast-check";
import { Difference, Finding, Violation } from "../findings.ts";
import { http, iso, s3 } from "../requests.ts";
import { type Credentials, type Nodes, type Request, type Response, type Stream, startNodes } from "../server.ts";
import { describe, type Failure, shrink } from "../shrink.ts";
import { accountRequest, stepsOfUsers, temporaryKeyIn } from "./account-requests.ts";
import {
  type Abilities,
  type AccountStep,
  Accounts,
  type Holder,
  noAbilities,
  person,
  type Token,
} from "./accounts.ts";
import { checkChanges, checkIdentities, checkReceived, Whereabouts } from "./confinement.ts";
import { Contexts } from "./contexts.ts";
import { checkEffects, checkStillDenied, type Denied } from "./denials.ts";
import { FolderLinks } from "./folder-links.ts";
import { httpOperations } from "./http-operations.ts";
import { Keyring, type Link } from "./keyring.ts";
import { bucketOf, contentIn, type Name, names, pathsIn } from "./markers.ts";
import type { Context, Operation, Verdict } from "./operation.ts";
import { operationNamed } from "./operations.ts";
import { exchangeToken, openSession, provider } from "./people.ts";
import { routeOf } from "./routes.ts";
import {
  type AnyStep,
  type FileStep,
  opening,
  optionalFields,
  type RenameStep,
  type SignOnStep,
  type Step,
  sequence,
  type TransferStep,
} from "./steps.ts";
import { checkTransfers } from "./transfers.ts";
import { readView, View } from "./view.ts";

/** What the sequences have exercised. */
export class Coverage {
  /** The routes that users and restricted keys have called with valid credentials. */
  readonly routes = new Set<string>();
  /** `move: accepted`, `move: refused`, `attach: in use`. */
  readonly outcomes = new Set<string>();
}

interface Listener {
  readonly by: Holder;
  readonly id: string;
  readonly stream: Stream;
  /** A listener on a bucket sees what an S3 listing of this prefix would show. */
  readonly listed: string | undefined;
}

/** Longer than the limit on wrong secrets remembers them. */
const stepMs = 61_000;
/** No session, temporary key or link of a sequence lasts longer. */
const longestLifeMs = 600_001_000;
const isAccepted = ({ status, text }: Response, refusal?: RegExp) => status < 300 && refusal?.test(text) !== true;
const everythingIn = ({ headers, text }: Response) => `${JSON.stringify(headers)} ${text}`;

const usesAllFiles = ({ operation, allFiles }: FileStep) => allFiles === true && !(operation in httpOperations);

function onlyReading(abilities: Abilities, name: Name): Abilities {
  const may: Abilities["may"] = (action, path) => action === "get" && path === name && abilities.may(action, path);
  const mayWithin: Abilities["mayWithin"] = (action, path) => name.startsWith(path) && may(action, name);
  return { ...noAbilities, may, mayWithin, hasDocument: true };
}

class Sequence {
  readonly #nodes: Nodes;
  readonly #coverage: Coverage;
  readonly #accounts = new Accounts();
  readonly #whereabouts = new Whereabouts();
  readonly #keyring: Keyring;
  readonly #folderLinks: FolderLinks;
  readonly #streams: Listener[] = [];
  readonly #contexts = new Contexts(this.#accounts);
  #links: Link[] = [];
  #view = { changeCount: -1, facts: new View() };
  #number = 0;
  #nowMs: number;
  readonly #past: string;

  constructor(nodes: Nodes, coverage: Coverage) {
    this.#nodes = nodes;
    this.#coverage = coverage;
    this.#keyring = new Keyring(nodes, this.#accounts);
    this.#folderLinks = new FolderLinks(nodes, this.#accounts);
    this.#nowMs = nodes.advance(0);
    this.#past = iso(this.#nowMs + (opening.length - 2.5) * stepMs);
  }

  async step(step: AnyStep): Promise<void> {
    if (
      "only" in step &&
      ((await this.#currentView()).get("file", step.name) === undefined) !== (step.only === "absent")
    )
      return;
    this.#number += 1;
    this.#nowMs = this.#nodes.advance(stepMs);
    // A replica that an earlier step has asked for may be reported just before this one takes a right away.
    const listedBefore = new Map(this.#streams.map((each) => [each, "operation" in step ? [] : this.#listable(each)]));
    if ("transfer" in step) await this.#transfer(step);
    else if ("makeKey" in step) await this.#makeKey();
    else if ("account" in step || "signOn" in step) await this.#changeRights(step);
    else await this.#changeFiles(step);
    await this.#noteLostFiles();
    for (const outcome of await this.#folderLinks.check()) this.#coverage.outcomes.add(outcome);
    for (const listener of this.#streams) {
      const { by, stream } = listener;
      const events = stream.read();
      const allowed = [...this.#listable(listener), ...(listedBefore.get(listener) ?? [])];
      const [name] = names.filter((each) => pathsIn(events).includes(each) && !allowed.includes(each));
      if (name !== undefined) throw new Violation("an event reveals a name", `${name} to ${by}: ${events}`);
      if (contentIn(events).length > 0) throw new Violation("an event reveals content", `to ${by}: ${events}`);
      if (pathsIn(events).length > 0) this.#coverage.outcomes.add("events: received");
    }
  }

  #listable({ by, id, listed }: Listener): readonly Name[] {
    const { may } = id === this.#accounts.idOf(by) ? this.#accounts.abilities(by, listed) : noAbilities;
    return names.filter((each) => may("list", each));
  }

  /** Reads the view again only if the catalog has changed. */
  async #currentView(): Promise<View> {
    const changeCount = this.#nodes.changeCount();
    if (changeCount !== this.#view.changeCount) this.#view = { changeCount, facts: await readView(this.#nodes) };
    return this.#view.facts;
  }

  async #changeRights(step: AccountStep | SignOnStep): Promise<void> {
    await ("account" in step ? this.#changeAccounts(step) : this.#signOn(step));
    await this.#checkLinks();
  }

  async #transfer({ transfer: name, during }: TransferStep): Promise<void> {
    // An upload that loses `put` but keeps `add` ends. Only an existing file makes the same request fail too.
    const callers = (await this.#currentView()).get("file", name) === undefined ? [] : await this.#keyring.callers();
    const options = { name, callers, isExpiry: during === "expiry" };
    const change = () => (during === "expiry" ? this.#expire() : this.#changeRights(during));
    for (const outcome of await checkTransfers(this.#nodes, options, change)) this.#coverage.outcomes.add(outcome);
  }

  #expire(): void {
    this.#nowMs = this.#nodes.advance(longestLifeMs);
    this.#keyring.forgetExpired();
    this.#links = [];
    this.#folderLinks.end();
  }

  /** Takes a step that names no policy, so every denial must outlast it. */
  async #changeFiles(step: FileStep | RenameStep): Promise<void> {
    const [nodes, accounts] = [this.#nodes, this.#accounts];
    const denied: Denied[] = (await this.#keyring.callers(["http"]))
      .map((caller) => ({ caller, denials: accounts.denials(caller.by, caller.token) }))
      .filter(({ caller, denials }) => denials.length > 0 || accounts.ofBucketPolicies(caller.by).length > 0);
    const before = denied.length > 0 ? await this.#currentView() : undefined;
    if ("rename" in step) await this.#rename(step);
    else await (step.by === undefined ? this.#actAsOwner(step) : this.#act(step, step.by));
    if (before === undefined) return;
    const after = await this.#currentView();
    for (const { caller, denials } of before === after ? [] : denied) {
      if ((await checkStillDenied(nodes, { caller, denials }, [before, after])) > 0)
        this.#coverage.outcomes.add(`still denied: ${caller.by}`);
      if (!("rename" in step) || before.get("file", step.rename) === undefined || after.get("file", step.rename))
        continue;
      // A user's policy is about names, but a bucket's policy is about that bucket's files.
      const ofBucket = denials.filter((each) => accounts.ofBucketPolicies(caller.by).includes(each));
      await checkStillDenied(nodes, { caller, denials: ofBucket }, [before, after], (name) =>
        name === step.rename ? step.to : name,
      );
    }
    accounts.keepBucketPolicies((bucket) => after.get("bucket", `${bucket}/`) !== undefined);
  }

  async #rename({ rename: name, to }: RenameStep): Promise<void> {
    this.#whereabouts.learn(await this.#currentView());
    const moveRules = http("POST", "rule-moves", { from: `${bucketOf(name)}/`, to: `${bucketOf(to)}/` });
    let isDone = true;
    for (const request of [moveRules, http("PATCH", `records/${name}`, { name: to }), moveRules])
      isDone &&= isAccepted(await this.#nodes.send(request));
    this.#coverage.outcomes.add(`rename: ${isDone ? "accepted" : "refused"}`);
  }

  async #signOn({ signOn, policies, groups = [], age = 0 }: SignOnStep): Promise<void> {
    const sent = { policies, groups, issuedMs: this.#nowMs - age * stepMs };
    const { response, id, credentials } = await (signOn === "session" ? openSession : exchangeToken)(this.#nodes, sent);
    const token = this.#accounts.signOn(sent, id, this.#number);
    if (token.policies.length > 0 ? !isAccepted(response) : response.status !== 403)
      throw new Difference(
        `a sign-in with ${token.policies.length} policies returned ${response.status}`,
        response.text,
      );
    if (!isAccepted(response) || signOn === "elsewhere") return;
    const issued = signOn === "session" ? this.#keyring.sessions : this.#keyring.temporaryKeys;
    issued.set(person, { credentials, token, epoch: this.#accounts.sessionEpoch(person) });
  }

  async #makeKey(): Promise<void> {
    const { credentials, isValid, token } = await this.#keyring.proofOf(person, "session", "http");
    if (!isValid || this.#accounts.isOutdated(token) || this.#accounts.exists("cleo-bot")) return;
    const response = await this.#nodes.sendAs(
      http("POST", "keys", { can: "write", endsAt: iso(this.#nowMs + 4 * longestLifeMs) }),
      credentials,
    );
    if (!isAccepted(response)) throw new Difference("a person cannot make a key", response.text);
    const { keyId, secret } = JSON.parse(response.text) as { keyId: string; secret: string };
    this.#accounts.addKeyOfPerson({ clientId: keyId, secret }, this.#number);
    await this.#listen("cleo-bot");
  }

  async #changeAccounts(step: AccountStep): Promise<void> {
    const [nodes, accounts] = [this.#nodes, this.#accounts];
    if (step.account === "setBucketPolicy") {
      const bucket = (await this.#currentView()).get("bucket", `${step.bucket ?? "apricots"}/`);
      if (bucket === undefined || !accounts.exists(step.user)) return;
    }
    const secret = `secret number ${this.#number}`;
    const user = "user" in step ? step.user : undefined;
    const own = user && accounts.credentials(user);
    const changed = step.account === "editServiceAccount" ? (`${step.user}-bot` as const) : user;
    const oldSecret = changed && accounts.credentials(changed).secret;
    const isByUser = stepsOfUsers.includes(step.account);
    const request = await accountRequest(step, secret, accounts, nodes.owner);
    const response = await nodes.sendAs(request, isByUser ? own : nodes.owner);
    const outcome = accounts.apply(step, secret, this.#number);
    if (response.status >= 500) throw new Violation(`${step.account} fails with ${response.status}`, response.text);
    if (outcome !== "idle" && isAccepted(response) !== (outcome === "ok"))
      throw new Difference(
        `${step.account} returned ${response.status}, but the model expects ${outcome}`,
        response.text,
      );
    this.#coverage.outcomes.add(`${step.account}: ${outcome}`);
    if (outcome !== "ok") return;
    if (isByUser) this.#coverage.routes.add(routeOf(request, response.route));
    if (changed && oldSecret && oldSecret !== accounts.credentials(changed).secret)
      this.#keyring.oldSecrets.set(changed, oldSecret);
    if (step.account === "endLinks") this.#folderLinks.end(step.user);
    if (step.account === "signIn") {
      const { token } = JSON.parse(response.text) as { token: string };
      this.#keyring.sessions.set(step.user, {
        credentials: { clientId: step.user, secret: token },
        epoch: accounts.sessionEpoch(step.user),
      });
    }
    if (step.account === "assumeRole") {
      this.#keyring.temporaryKeys.set(step.user, {
        credentials: temporaryKeyIn(response.text),
        epoch: accounts.sessionEpoch(step.user),
        rights: step.rights,
      });
    }
    if (step.account === "addKey") await this.#listen("key");
    else if (step.account === "addServiceAccount") await this.#listen(`${step.user}-bot`);
    else if (step.account === "addUser" || step.account === "setRights") await this.#listen(step.user);
  }

  /** A stream stays open to the end of the sequence, unless the node ends it. */
  async #listen(by: Holder): Promise<void> {
    // Records of new files have their metadata, which a reader may see.
    const removals = "?events=s3%3AObjectRemoved%3A%2A";
    const ofCluster = http("GET", "cluster/events");
    const ofBucket = s3("GET", `apricots${removals}`);
    for (const request of [ofCluster, http("GET", "cluster/events?changes="), s3("GET", removals), ofBucket]) {
      const stream = await this.#nodes.listen(request, this.#accounts.credentials(by));
      const isOpen = stream.status === 200;
      if (this.#accounts.isActive(by) ? request === ofCluster && !isOpen : isOpen)
        throw new Difference(`the event stream returned ${stream.status}`, by);
      this.#coverage.routes.add(routeOf(request, stream.route));
      const listed = request === ofBucket ? "apricots/" : undefined;
      if (isOpen) this.#streams.push({ by, id: this.#accounts.idOf(by), stream, listed });
    }
  }

  /** A link does not open a later file that takes the name of a deleted one. */
  async #noteLostFiles(): Promise<void> {
    for (const link of this.#links)
      link.hasLostFile ||= (await this.#currentView()).get("file", link.name) === undefined;
  }

  /** A link works exactly as long as its maker may read the file, and its maker's links have not been ended. */
  async #checkLinks(): Promise<void> {
    for (const { by, epoch, name, url, token, hasLostFile } of this.#links) {
      const path = url.pathname + url.search;
      const response = await this.#nodes.sendAs({ api: "http", method: "GET", path }, undefined);
      const isValid =
        epoch === this.#accounts.linkEpoch(by) &&
        this.#accounts.abilities(by, undefined, undefined, token).may("get", name);
      if (!isValid) checkReceived("a link", everythingIn(response), noAbilities, name);
      else if (response.status !== 200 && !hasLostFile) throw new Difference("a valid link fails", response.text);
      this.#coverage.outcomes.add(`a link: ${isValid ? "valid" : "ended"}`);
    }
    // Using them again would count as guessing.
    this.#links = this.#links.filter(({ by, epoch }) => epoch === this.#accounts.linkEpoch(by));
  }

  /** The owner only sets the scene, so its outcome does not matter. */
  async #actAsOwner(step: FileStep): Promise<void> {
    const operation = operationNamed(step.operation);
    // These would change the accounts behind the model's back.
    if (operation.isForOwner) return;
    const isDeposit = step.operation === "put" || step.operation === "s3Put";
    const view = isDeposit ? this.#view.facts : await this.#currentView();
    this.#whereabouts.learn(view);
    const context = this.#contextOf(step, view, this.#nodes.owner);
    const { request, response } = await this.#send(operation, context);
    if (!isAccepted(response)) return;
    if (isDeposit) this.#whereabouts.place(JSON.stringify(request), context.to);
    if (step.operation === "davSetProperty") this.#whereabouts.place(JSON.stringify(request), context.name);
    this.#keep(step, context, response, "");
  }

  async #act(step: FileStep, by: Holder): Promise<void> {
    const operation = operationNamed(step.operation);
    const what = step.operation;
    const before = await this.#currentView();
    this.#whereabouts.learn(before);
    const api = what in httpOperations ? "http" : "s3";
    const { credentials, isValid, limit, token, via } = await this.#keyring.proofOf(by, step.via, api);
    const context = this.#contextOf(step, before, credentials);
    const listed = operation.hasPrefix && !usesAllFiles(step) && context.folder !== "" ? context.folder : undefined;
    const whole = isValid ? this.#accounts.abilities(by, listed, limit?.rights, token) : noAbilities;
    const abilities = limit?.link === undefined ? whole : onlyReading(whole, limit.link);
    const ruled = isValid ? operation.rule(abilities, context) : "refused";
    const denials = this.#accounts.denials(by, token);
    const mayBeRefused =
      // A link has only one of the S3 actions that make up `get`.
      (limit?.link !== undefined && what !== "s3Get") ||
      // The model does not predict a request's effects. It checks them afterwards.
      denials.some(({ effect }) => effect !== undefined) ||
      (operation.setsTrash === true &&
        denials.some(
          ({ prefix, actions }) =>
            actions.includes("delete") && (prefix.startsWith(context.folder) || context.folder.startsWith(prefix)),
        ));
    const verdict = ruled === "allowed" && mayBeRefused ? "open" : ruled;
    const readable = this.#whereabouts.readableWith(abilities).join();
    const { request, response } = await this.#send(operation, context);
    const after = await this.#currentView();
    if (isValid) this.#coverage.routes.add(routeOf(request, response.route));

    // A later request of an upload names it only by its id.
    const continues = operation.after !== undefined;
    const uploaded = continues && context.upload.isOwn ? this.#contexts.knownToUploader(context.to) : "";
    const sent = [request.path, JSON.stringify(request.headers), String(request.body)];
    const known = [readable, ...sent, uploaded, continues || operation.keeps === "resumable" ? context.to : ""].join(
      " ",
    );
    const named = isValid ? this.#namedFor(by, what, response, token) : [];
    checkReceived(what, everythingIn(response), abilities, [known, ...named].join(" "));
    checkIdentities(what, response.text, abilities, by);
    if (response.text.includes('"author":')) this.#coverage.outcomes.add(`authors: shown to ${by}`);
    checkChanges(what, before, after, abilities, this.#whereabouts);
    checkEffects(what, before, after, denials);
    const [stolen] = this.#whereabouts.learn(after).filter(({ marker }) => !known.includes(marker));
    if (stolen !== undefined) throw new Violation(`${what} takes content that it may not read`, JSON.stringify(stolen));

    await this.#checkVerdict(what, verdict, context, response);
    const status = isValid && verdict === "refused" ? operation.refusedWith?.(abilities, context) : undefined;
    if (status !== undefined && response.status !== status)
      throw new Difference(`${what} is refused with ${response.status} instead of ${status}`, response.text);
    if (isValid && operation.shows !== undefined) await this.#checkListing(what, abilities, context, response);
    if (isAccepted(response)) this.#keep(step, context, response, known, token);
    if (limit !== undefined) this.#coverage.outcomes.add(`with a ${via}: ${isValid ? response.status : "ended"}`);
    if (isValid)
      this.#coverage.outcomes.add(`${what}: ${isAccepted(response, operation.refusal) ? "accepted" : "refused"}`);
  }

  /** What a response may repeat from the holder's own rights and policies. It tells nothing about files. */
  #namedFor(by: Holder, what: string, { status, text }: Response, token?: Token): readonly string[] {
    if (status === 403) {
      // A refused listing names the `Deny` that it meets, which the holder can also read in its account.
      const denied = text.includes("this listing would omit names") ? this.#accounts.denials(by, token) : [];
      return [...this.#accounts.allowedPrefixes(by, token), ...denied.map(({ prefix }) => prefix)];
    }
    // As at Amazon, a `Deny` does not hide a bucket's name.
    if (["listBuckets", "buckets", "davList"].includes(what)) return this.#accounts.allowedBuckets(by, token);
    // A user's own links name folders on which the user may have no right any more.
    if (what === "folderLinks") return this.#folderLinks.foldersOf(by);
    if (what === "get policy") return this.#accounts.prefixesNamedFor(by);
    if (what === "account") return this.#accounts.describedPrefixes(by, token);
    // These lists describe the user and its keys, whichever session asks.
    return what === "users" || what === "keys" ? this.#accounts.describedPrefixes(by) : [];
  }

  /** The model does not know the other reasons for a refusal. It tells them apart because they apply to the owner too. */
  async #checkVerdict(what: string, verdict: Verdict, context: Context, response: Response): Promise<void> {
    const operation = operationNamed(what);
    if (isAccepted(response, operation.refusal)) {
      if (verdict === "refused") throw new Difference(`${what} is accepted without the right`, everythingIn(response));
    } else if (verdict === "allowed") {
      const { response: ofOwner } = await this.#send(operation, { ...context, credentials: this.#nodes.owner });
      if (isAccepted(ofOwner, operation.refusal))
        throw new Difference(`${what} is refused despite the right`, everythingIn(response));
    }
  }

  async #checkListing(what: string, abilities: Abilities, context: Context, response: Response): Promise<void> {
    const operation = operationNamed(what);
    const { response: ofOwner } = await this.#send(operation, { ...context, credentials: this.#nodes.owner });
    const filesIn = (each: Response) => {
      const paths = pathsIn(isAccepted(each) ? (operation.commonPart?.(each.text) ?? each.text) : each.text);
      return names.filter((name) => paths.includes(name));
    };
    const { may } = (operation.showsVersions && abilities.ofVersions) || abilities;
    const expected = filesIn(ofOwner).filter((name) => operation.shows?.every((action) => may(action, name)));
    const isExcused = !isAccepted(response) && operation.rule(abilities, context) !== "allowed";
    const isList = operation.shows?.length === 1 && what in httpOperations;
    if (
      isList &&
      isAccepted(response) &&
      expected.length < filesIn(ofOwner).length &&
      !response.text.includes('"isPartial":true')
    )
      throw new Violation(`${what} omits names in silence`, response.text);
    if (!isExcused && filesIn(response).join() !== expected.join())
      throw new Difference(
        `${what} lists other files than the rights cover`,
        `${filesIn(response).join()} instead of ${expected.join()}`,
      );
  }

  async #send(operation: Operation, context: Context) {
    const request: Request = await operation.request(context);
    const response = await this.#nodes.sendAs(request, operation.isSigned ? undefined : context.credentials);
    if (response.status >= 500 && response.status !== 501)
      throw new Violation(`${request.method} ${response.route} fails`, response.text);
    return { request, response };
  }

  #contextOf(step: FileStep, view: View, credentials: Credentials): Context {
    const askOwner = (request: Request) => this.#nodes.sendAs(request, this.#nodes.owner);
    return this.#contexts.of(step, this.#number, { view, credentials, nowMs: this.#nowMs, past: this.#past, askOwner });
  }

  #keep(step: FileStep, context: Context, response: Response, known: string, token?: Token): void {
    const { operation, by, name } = step;
    this.#contexts.keepUpload(step, context, response, known);
    if (operationNamed(operation).keeps === "folder link" && by !== undefined)
      this.#folderLinks.keep(by, response.text);
    if (operationNamed(operation).keeps === "link" && by !== undefined) {
      const url = new URL((JSON.parse(response.text) as { url: string }).url);
      const link = { by, epoch: this.#accounts.linkEpoch(by), name, url, token };
      this.#links.push(link);
      this.#keyring.lastLinks.set(by, link);
    }
  }
}

export async function run(steps: readonly AnyStep[], coverage = new Coverage()): Promise<Failure<AnyStep> | undefined> {
  const nodes = await startNodes({ identity: provider });
  const running = new Sequence(nodes, coverage);
  let done = 0;
  try {
    for (const step of steps) {
      done += 1;
      await running.step(step);
    }
    return undefined;
  } catch (error) {
    if (!(error instanceof Finding)) throw error;
    return { steps: steps.slice(0, done), finding: error };
  } finally {
    await nodes.close();
  }
}

/** @throws with the shrunk steps if a check fails */
export async function assertPasses(title: string, steps: readonly AnyStep[], coverage?: Coverage): Promise<void> {
  const failure = await run(steps, coverage);
  if (failure !== undefined) assert.fail(`${title}:\n${describe(await shrink(failure, run, optionalFields))}`);
}

export async function stepsOfSeed(seed: number, length: number): Promise<readonly Step[]> {
  return (await fc.sample(fc.noBias(sequence(length)), { seed, numRuns: 1 })).flat();
}
