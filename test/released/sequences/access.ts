/** The sequences and tours of the model of access. Its verdicts only label the differences. */

import { accountRequest, stepsOfUsers, temporaryKeyIn } from "../../model/access/account-requests.ts";
import { type AccountStep, Accounts, actions, type Holder, type Rights } from "../../model/access/accounts.ts";
import { Contexts } from "../../model/access/contexts.ts";
import { httpOperations } from "../../model/access/http-operations.ts";
import { bucketOf, buckets, type Folder } from "../../model/access/markers.ts";
import type { Context } from "../../model/access/operation.ts";
import { operationNamed } from "../../model/access/operations.ts";
import { stepsOfSeed } from "../../model/access/run.ts";
import { type FileStep, opening, type Tour, tour } from "../../model/access/steps.ts";
import { readFiles, View } from "../../model/access/view.ts";
import { davOperations } from "../../model/access/webdav-operations.ts";
import { s3Listing } from "../../model/listings.ts";
import { http, iso, s3 } from "../../model/requests.ts";
import type { Credentials } from "../../model/server.ts";
import { succeeded } from "../answers.ts";
import type { Exchange, Reads, Sequence, Turn } from "./compare.ts";
import type { Side } from "./side.ts";

/** `document` replaces the policy that the model would write, which names every action that a right takes. */
type DocumentStep = AccountStep & { readonly document?: object };
type Step = FileStep | DocumentStep;

const everyday = ["list", "get", "put", "delete"] as const;
const withoutVersioning = { name: "bilberry/emerald", to: "bilberry/flannel" } as const;

/** The policy that most guides give to an application. */
function ordinaryPolicy(where: Tour & Required<Pick<Tour, "name">>): Sequence<Step> {
  const bucket = bucketOf(where.name);
  const Statement = [
    { Effect: "Allow", Action: ["s3:ListBucket"], Resource: [`arn:aws:s3:::${bucket}`] },
    {
      Effect: "Allow",
      Action: ["s3:GetObject", "s3:PutObject", "s3:DeleteObject"],
      Resource: [`arn:aws:s3:::${bucket}/*`],
    },
  ];
  const rights = [{ prefix: `${bucket}/` as Folder, actions: everyday }];
  const first: readonly Step[] = [
    { account: "setPolicy", policy: "first", rights, document: { Version: "2012-10-17", Statement } },
    { account: "attach", user: "ann", policy: "first" },
  ];
  return tourOf("the ordinary policy", [], { ...where, first });
}

function tourOf(given: string, rights: Rights, where: Tour = {}): Sequence<Step> {
  const sequence = sequenceOf(
    `a tour with ${given}${where.name ? ` at ${where.name}` : ""}`,
    tour(rights, where),
    given,
  );
  return { ...sequence, upgradeAfter: sequence.setUpCount };
}

export const ordinaryTour = ordinaryPolicy({ name: "apricots/drawers/bassoon" });
export const tours: readonly Sequence<Step>[] = [
  ordinaryTour,
  ordinaryPolicy({ ...withoutVersioning, replaces: true }),
  tourOf("every action", [{ prefix: "", actions }]),
  tourOf("rights in a subfolder", [{ prefix: "apricots/drawers/", actions: everyday }]),
  tourOf("rights elsewhere", [{ prefix: "cherries/", actions }]),
  ...(["readonly", "writeonly", "readwrite"] as const).map((policy) =>
    tourOf(`the policy ${policy}`, [], { first: [{ account: "attach", user: "ann", policy }] }),
  ),
];

/** No release has these, so the two sides would have different rights afterwards. */
const unreleased: readonly AccountStep["account"][] = ["editServiceAccount", "revokeTokens"];

export async function accessSequence(seed: number): Promise<Sequence<Step>> {
  const steps = (await stepsOfSeed(seed, 150)).filter(
    (step) => !("account" in step && unreleased.includes(step.account)),
  );
  return sequenceOf(`access, seed ${seed}`, steps, "random rights");
}

function sequenceOf(title: string, steps: readonly Step[], given: string): Sequence<Step> {
  const setUpCount = steps.findIndex((step, at) => at >= opening.length && "operation" in step);
  const start = async (side: Side) => {
    const player = new AccessPlayer(side, given);
    return (step: Step, turn: Turn) => ("account" in step ? player.changeAccounts(step, turn) : player.act(step, turn));
  };
  return { title, buckets, steps, setUpCount, upgradeAfter: Math.floor(steps.length / 2), start, readsAfter };
}

function readsAfter(step: Step): Reads {
  if ("account" in step) return { users: http("GET", "users"), keys: http("GET", "keys") };
  return { "the object": s3("GET", step.to ?? step.name) };
}

class AccessPlayer {
  readonly #side: Side;
  readonly #given: string;
  readonly #accounts = new Accounts();
  readonly #contexts = new Contexts(this.#accounts);
  readonly #tokens = new Map<`${Holder} ${FileStep["via"]}`, Credentials>();
  #past = iso(Date.now());

  constructor(side: Side, given: string) {
    this.#side = side;
    this.#given = given;
  }

  async changeAccounts(step: DocumentStep, { number }: Turn): Promise<Exchange> {
    const { owner } = this.#side;
    const secret = `secret number ${number}`;
    const user = "user" in step && stepsOfUsers.includes(step.account) ? step.user : undefined;
    const request = {
      ...(await accountRequest(step, secret, this.#accounts, owner)),
      ...(step.document && { body: JSON.stringify(step.document) }),
    };
    const response = await this.#side.sendAs(request, user ? this.#accounts.credentials(user) : owner);
    if (succeeded(response)) {
      this.#accounts.apply(step, secret, number);
      if (step.account === "assumeRole") this.#tokens.set(`${step.user} temporary key`, temporaryKeyIn(response.text));
      if (step.account === "signIn") {
        const { token } = JSON.parse(response.text) as { token: string };
        this.#tokens.set(`${step.user} session`, { clientId: step.user, secret: token });
      }
    }
    return { what: `${step.account} by ${user ? "a user" : "owner"}`, request, response };
  }

  async act(step: FileStep, { number, nowMs }: Turn): Promise<Exchange | undefined> {
    const operation = operationNamed(step.operation);
    // The release has no WebDAV.
    if (step.operation in davOperations) return undefined;
    // The owner would lock itself out.
    if (step.by === undefined && step.operation === "newSecret") return undefined;
    const view = await this.#viewFor(step);
    if (step.only && (view.get("file", step.name) === undefined) !== (step.only === "absent")) return undefined;
    const context = this.#contexts.of(step, number, {
      view,
      credentials: this.#credentialsOf(step),
      nowMs,
      past: this.#past,
      askOwner: (request) => this.#side.sendAs(request, this.#side.owner),
    });
    const sendAs = async (credentials: Credentials) => {
      const request = await operation.request({ ...context, credentials });
      return { request, response: await this.#side.sendAs(request, operation.isSigned ? undefined : credentials) };
    };
    const { request, response } = await sendAs(context.credentials);
    if (succeeded(response)) this.#contexts.keepUpload(step, context, response);
    if (number === opening.length - 4) this.#past = iso(Date.now());
    const repeatAsOwner = async () => (await sendAs(this.#side.owner)).response;
    const what = `${step.operation} by ${this.#callerOf(step, context)}`;
    return {
      what,
      request,
      response,
      refusal: operation.refusal,
      ...(operation.keeps === undefined && { repeatAsOwner }),
    };
  }

  #callerOf({ by, operation }: FileStep, context: Context): string {
    if (by === undefined) return "owner";
    const abilities = this.#accounts.abilities(by);
    const holder = by === "key" ? "a key" : by.endsWith("-bot") ? "a service account" : "a user";
    const given = this.#given === "random rights" && abilities.hasDocument ? "a random policy" : this.#given;
    return `${holder} with ${given} (${operationNamed(operation).rule(abilities, context)})`;
  }

  #credentialsOf({ by, via, operation }: FileStep): Credentials {
    if (by === undefined) return this.#side.owner;
    const fitsApi = via === (operation in httpOperations ? "session" : "temporary key");
    return (fitsApi ? this.#tokens.get(`${by} ${via}`) : undefined) ?? this.#accounts.credentials(by);
  }

  /** Only the facts that requests are built from. */
  async #viewFor(step: FileStep): Promise<View> {
    const view = new View();
    await readFiles(this.#side, view);
    const listing = await s3Listing(this.#side, bucketOf(step.name));
    if (listing !== undefined) view.add("bucket", `${bucketOf(step.name)}/`, "", "");
    for (const { name, id = "null", what } of listing ?? [])
      view.add(what === "marker" ? "marker" : "object", name, id, "");
    return view;
  }
}
