import assert from "node:assert/strict";
import { mkdtemp, rm } from "node:fs/promises";
import { tmpdir } from "node:os";
import { join } from "node:path";
import { type TestContext, test } from "node:test";
import * as fc from "fast-check";
import { lacks, startRealMinio } from "../../minio-import/support/real-minio.ts";
import { root } from "../../minio-import/support/s3-port.ts";
import { examples } from "../../support/long-form.ts";
import { s3 } from "../requests.ts";
import { Connection, type Credentials, type Request, type Response, startNodes } from "../server.ts";
import { admin, encrypted } from "./admin-operations.ts";
import {
  type Attempt,
  allowAll,
  attempt,
  buckets,
  colours,
  type Key,
  policy,
  requests,
  type Statement,
} from "./random-policies.ts";

interface Difference {
  /** What deposito does. */
  readonly rule: string;
  readonly applies: (statements: readonly Statement[], attempt: Attempt, isAllowed: boolean) => boolean;
  /** MinIO gives the other answer. */
  readonly example: readonly [readonly Statement[], Attempt["operation"], isAllowed: boolean];
}

const on = (Effect: Statement["Effect"], action: string, resource = "*"): Statement => ({
  Effect,
  Action: [`s3:${action}`],
  Resource: [`arn:aws:s3:::${resource}`],
});

function tellsApart(statements: readonly Statement[], one: string, other: string): boolean {
  return statements.some(({ Action, NotAction }) => {
    const patterns = (Action ?? NotAction ?? []).map((each) => each.replaceAll("*", ".*").replaceAll("?", "."));
    const names = new RegExp(`^(?:${patterns.join("|")})$`);
    return names.test(`s3:${one}`) !== names.test(`s3:${other}`);
  });
}

const mentions = (statements: readonly Statement[], pattern: RegExp) => pattern.test(JSON.stringify(statements));

/** In all but the last three, deposito follows Amazon's manual. */
const differences: readonly Difference[] = [
  {
    rule: "reading an older version needs s3:GetObjectVersion, and that does not read the current object",
    applies: (statements, { operation }) =>
      ["get", "head", "getVersion", "copy"].includes(operation) &&
      tellsApart(statements, "GetObject", "GetObjectVersion"),
    example: [[on("Allow", "GetObject")], "getVersion", false],
  },
  {
    rule: "deleting a version needs s3:DeleteObjectVersion, and not s3:DeleteObject",
    applies: (statements, { operation }) =>
      operation === "deleteVersion" && tellsApart(statements, "DeleteObject", "DeleteObjectVersion"),
    example: [[on("Allow", "DeleteObject")], "deleteVersion", false],
  },
  {
    rule: "listing versions needs s3:ListBucketVersions",
    applies: (statements, { operation }) =>
      operation === "listVersions" && tellsApart(statements, "ListBucket", "ListBucketVersions"),
    example: [[on("Allow", "ListBucket")], "listVersions", false],
  },
  {
    rule: "an upload with a legal hold needs s3:PutObjectLegalHold",
    applies: (statements, { operation }) =>
      operation === "putHeld" && tellsApart(statements, "PutObject", "PutObjectLegalHold"),
    example: [[on("Allow", "PutObject")], "putHeld", false],
  },
  {
    rule: "a pattern is matched against a bucket's name, and not only against the name with a /",
    applies: (statements, { operation, bucket }) =>
      requests[operation]({ operation, bucket, key: "state", name: "", versionId: "" }).path.startsWith(`/${bucket}`) &&
      mentions(statements, /\?\?"/),
    example: [[on("Allow", "ListBucket", "phot??")], "list", true],
  },
  {
    rule: "a request without a Referer has no aws:Referer, rather than an empty one",
    applies: (statements, { headers }) =>
      headers?.["referer"] === undefined && mentions(statements, /"Null":\{"aws:Referer"/),
    example: [[{ ...allowAll, Condition: { Null: { "aws:Referer": ["true"] } } }], "get", true],
  },
  {
    rule: "NumericNotEquals holds for a missing key, like every negated operator",
    applies: (statements, { query = "" }) => !query.includes("max-keys") && mentions(statements, /NumericNotEquals/),
    example: [
      [{ ...on("Allow", "ListBucket"), Condition: { NumericNotEquals: { "s3:max-keys": ["5"] } } }],
      "list",
      true,
    ],
  },
  {
    rule: "HeadBucket answers whoever may list some prefix, or has s3:HeadBucket",
    applies: (statements, { operation }) =>
      operation === "headBucket" &&
      (mentions(statements, /s3:(?:prefix|max-keys)/) || tellsApart(statements, "ListBucket", "HeadBucket")),
    example: [
      [{ ...on("Allow", "ListBucket"), Condition: { StringLike: { "s3:prefix": ["ann/*"] } } }],
      "headBucket",
      true,
    ],
  },
  {
    rule: "the tags that a copy takes from its source count as tags of the request",
    applies: (statements, { operation }) => operation === "copy" && mentions(statements, /RequestObjectTag/),
    example: [
      [
        allowAll,
        { ...on("Deny", "PutObject"), Condition: { StringEquals: { "s3:RequestObjectTag/colour": ["blue"] } } },
      ],
      "copy",
      false,
    ],
  },
  {
    rule: "a Deny of s3:GetObjectTagging refuses a copy that would make the source's tags readable",
    applies: (statements, { operation }, isAllowed) =>
      operation === "copy" &&
      !isAllowed &&
      statements.some(({ Effect, Action }) => Effect === "Deny" && Action?.includes("s3:GetObjectTagging")),
    example: [[allowAll, on("Deny", "GetObjectTagging", "photos/bob/*")], "copy", false],
  },
];

const ann: Credentials = { clientId: "ann", secret: "the password of ann" };

/** A server on which `ann` has one policy. */
class Subject {
  readonly #send: (request: Request, as: Credentials) => Promise<Response>;
  readonly #owner: Credentials;
  readonly #versionIds = new Map<string, string>();

  constructor(send: (request: Request, as: Credentials) => Promise<Response>, owner: Credentials) {
    this.#send = send;
    this.#owner = owner;
  }

  async prepare(): Promise<void> {
    for (const bucket of buckets) {
      await this.#call(s3("PUT", bucket, { "x-amz-bucket-object-lock-enabled": "true" }));
      for (const key of Object.keys(colours) as Key[]) await this.#putFile(bucket, key);
    }
    await this.#call(
      await encrypted("PUT", "add-user?accessKey=ann", { secretKey: ann.secret, status: "enabled" }, this.#owner),
    );
    await this.setPolicy([allowAll]);
    await this.#call(admin("PUT", "set-user-or-group-policy?isGroup=false&userOrGroup=ann&policyName=random"));
  }

  /** Returns whether the server accepts it. */
  async setPolicy(Statement: readonly Statement[]): Promise<boolean> {
    const request = admin("PUT", "add-canned-policy?name=random", { Version: "2012-10-17", Statement });
    return (await this.#send(request, this.#owner)).status === 200;
  }

  async allows(attempt: Attempt): Promise<boolean> {
    const { operation, bucket, key, headers } = attempt;
    const name = `${bucket}/${key}`;
    const request = requests[operation]({ ...attempt, name, versionId: String(this.#versionIds.get(name)) });
    const { status, text } = await this.#send({ ...request, headers: { ...request.headers, ...headers } }, ann);
    if (status === 403 || text.includes("<Code>AccessDenied</Code>")) return false;
    assert.ok(status < 300 || /<Code>NoSuch\w+(?:Configuration|Policy)</.test(text), `${operation}: ${status} ${text}`);
    if (request.method !== "GET" && request.method !== "HEAD") await this.#putFile(bucket, key);
    return true;
  }

  async #putFile(bucket: string, key: Key): Promise<void> {
    const name = `${bucket}/${key}`;
    const put = s3("PUT", name, { "x-amz-tagging": `colour=${colours[key]}` }, "bytes");
    this.#versionIds.set(name, String((await this.#call(put)).headers["x-amz-version-id"]));
    // Attempts name an older version, because only that needs actions of its own.
    await this.#call(put);
  }

  async #call(request: Request): Promise<Response> {
    const response = await this.#send(request, this.#owner);
    assert.equal(response.status, 200, `${request.path}: ${response.text}`);
    return response;
  }
}

async function startBoth(t: TestContext): Promise<readonly [deposito: Subject, minio: Subject]> {
  const folder = await mkdtemp(join(tmpdir(), "deposito-minio-"));
  const minio = await startRealMinio(t, [folder]);
  // MinIO closes a connection after some refusals.
  const connection = new Connection(minio.s3.port, true);
  const nodes = await startNodes();
  t.after(() => Promise.all([connection.close(), nodes.close(), rm(folder, { recursive: true })]));
  const both = [
    new Subject(nodes.sendAs, nodes.owner),
    new Subject((request, as) => connection.send(request, as, Date.now()), root),
  ] as const;
  await Promise.all(both.map((each) => each.prepare()));
  return both;
}

test("Access: MinIO and deposito allow the same requests under a policy", { skip: lacks("minio") }, async (t) => {
  const both = await startBoth(t);
  const setPolicy = (statements: readonly Statement[]) => Promise.all(both.map((each) => each.setPolicy(statements)));
  const answersTo = (tried: Attempt) => Promise.all(both.map((each) => each.allows(tried)));

  for (const { rule, applies, example } of differences) {
    const [statements, operation, isAllowed] = example;
    const tried = { operation, bucket: "photos", key: "state" } as const;
    assert.deepEqual(await setPolicy(statements), [true, true], rule);
    assert.deepEqual(await answersTo(tried), [isAllowed, !isAllowed], rule);
    assert.ok(applies(statements, tried, isAllowed), rule);
  }

  const cases = fc.tuple(policy, fc.array(attempt, { minLength: 20, maxLength: 20 }));
  const counts = { allowed: 0, denied: 0, excused: 0, refusedPolicies: 0 };
  const compare = async (statements: readonly Statement[], attempts: readonly Attempt[]) => {
    const disagreements: string[] = [];
    const [isAccepted, isAcceptedByMinio] = await setPolicy(statements);
    assert.ok(isAccepted, JSON.stringify(statements));
    if (!isAcceptedByMinio) counts.refusedPolicies += 1;
    for (const tried of isAcceptedByMinio ? attempts : []) {
      const [isAllowed, isAllowedByMinio] = await answersTo(tried);
      if (isAllowed === isAllowedByMinio) counts[isAllowed ? "allowed" : "denied"] += 1;
      else if (differences.some(({ applies }) => applies(statements, tried, isAllowed === true))) counts.excused += 1;
      else disagreements.push(`only ${isAllowed ? "deposito" : "MinIO"} allows ${JSON.stringify([tried, statements])}`);
    }
    assert.equal(disagreements.length, 0, disagreements.join("\n"));
  };
  const samples = await fc.sample(fc.noBias(cases), { seed: 1, numRuns: examples(100, 1500) });
  // The long form takes longer than the runner waits for a result, and the soak may cut it off.
  const batchSize = 25;
  for (let first = 0; first < samples.length; first += batchSize)
    await t.test(`policies ${first + 1} to ${first + batchSize}`, async () => {
      for (const [statements, attempts] of samples.slice(first, first + batchSize)) await compare(statements, attempts);
    });
  t.diagnostic(JSON.stringify(counts));
  assert.ok(Math.min(counts.allowed, counts.denied) > 500, "too few answers of one kind to prove much");
});
