/** Generates sequences in which a person signs in, buckets with policies come and go, and transfers are open meanwhile. */
import * as fc from "fast-check";
import { type AccountStep, actions, customPolicies, person, policies } from "./accounts.ts";
import type { Bucket, Name } from "./markers.ts";
import {
  type AnyStep,
  accountStep,
  type FileStep,
  fileStep,
  opening,
  policyRights,
  prepared,
  type SignOnStep,
  sometimes,
  stocked,
} from "./steps.ts";

/** Ann and Cleo may do everything, and each has a session, a temporary key, a key and a link to `name`. */
export const withEveryCredential = (name: Name): readonly AnyStep[] => [
  ...opening,
  { account: "addUser", user: "ann", rights: [{ prefix: "", actions }] },
  { account: "signIn", user: "ann" },
  { account: "assumeRole", user: "ann" },
  { account: "addServiceAccount", user: "ann" },
  {
    account: "setPolicy",
    policy: "first",
    rights: [{ prefix: "", actions: ["list", "get", "put", "delete"], group: "staff" }],
  },
  { signOn: "temporary key", policies: ["first"], groups: ["staff"] },
  { signOn: "session", policies: ["first"], groups: ["staff"] },
  { makeKey: true },
  { operation: "link", by: "ann", name },
  { operation: "link", by: person, name },
];

const one = fc.constantFrom;
const group = sometimes(3, one("staff", "guests"));

const signOn = fc.record({
  signOn: one("session", "temporary key", "elsewhere"),
  policies: fc.oneof(one(["first"]), fc.subarray([...policies], { maxLength: 3 })),
  groups: one(["staff"], ["staff", "guests"], ["guests"], []),
  age: one(0, 0, 3, 30),
}) as fc.Arbitrary<SignOnStep>;

const setPolicy = fc.record({
  account: one("setPolicy"),
  policy: one(...customPolicies),
  rights: fc.tuple(policyRights, group).map(([rights, name]) => rights.map((each) => ({ ...each, group: name }))),
}) as fc.Arbitrary<AccountStep>;

const setBucketPolicy = fc.constantFrom<Bucket>("apricots", "bilberry", "bilberry", "cherries").chain((bucket) => {
  const right = fc.record({
    prefix: one(`${bucket}/`),
    actions: fc.subarray(["list", "get", "put", "delete"], { minLength: 1 }),
    isDenied: one(true, true, undefined),
  });
  const rights = fc.array(right, { maxLength: 2 });
  return fc.record({ account: one("setBucketPolicy"), bucket: one(bucket), user: one("ann", person), rights });
}) as fc.Arbitrary<AccountStep>;

const transfer = fc.record({
  transfer: one(...stocked, "bilberry/emerald"),
  during: fc.oneof(
    signOn,
    signOn,
    setPolicy,
    setBucketPolicy,
    setBucketPolicy,
    accountStep.filter(({ account }) => account !== "removePolicy"),
  ),
});

/** The model would not know what these leave of a bucket's policy. */
const namesPolicy = ({ operation }: FileStep) => /(?:put|delete) policy|publish|BucketAcl|PublicBucket/.test(operation);
const request = fc
  .tuple(
    fileStep.filter((step) => !namesPolicy(step)),
    one(person, person, "cleo-bot", "ann", "ann-bot", undefined),
  )
  .map(([step, by]) => prepared({ ...step, by } as FileStep));

const [name, other] = ["bilberry/emerald", "cherries/giraffe"] as const;
const bucketChange = fc.constantFrom<readonly AnyStep[]>(
  ["s3Delete", "deleteBucket"].map((operation) => ({ operation, name })),
  ["delete", "removeBucket"].map((operation) => ({ operation, name })),
  ["createBucket", "s3Put"].map((operation) => ({ operation, name })),
  [{ rename: name, to: other }],
  [{ rename: other, to: name }],
);

export async function changesOfSeed(seed: number, length: number): Promise<readonly AnyStep[]> {
  const steps = fc.oneof({ arbitrary: request, weight: 5 }, { arbitrary: fc.tuple(transfer), weight: 3 }, bucketChange);
  const random = (await fc.sample(fc.noBias(steps), { seed, numRuns: length })).flat();
  // The copy drops the fields that are undefined.
  return JSON.parse(JSON.stringify([...withEveryCredential(name), ...random])) as AnyStep[];
}
