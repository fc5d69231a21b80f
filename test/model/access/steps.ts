/** Defines and generates the access sequences. Steps are plain data, so a failing sequence can be pasted into a test. */
import * as fc from "fast-check";
import {
  type AccountStep,
  actions,
  customPolicies,
  type Holder,
  type PolicyName,
  policies,
  type Rights,
  users,
} from "./accounts.ts";
import { expressible, policyDocument } from "./admin-operations.ts";
import { httpOperations } from "./http-operations.ts";
import { type Folder, folders, type Name, names, prefixes } from "./markers.ts";
import { operationNamed, operations } from "./operations.ts";

/** Each operation uses the fields that it needs; see `Context`. */
export interface FileStep {
  readonly operation: string;
  /** By default, the owner. */
  readonly by?: Holder;
  /** The holder uses its last token of this kind or its previous secret, which may have ended. */
  readonly via?: "session" | "temporary key" | "link" | "old secret";
  readonly name: Name;
  /** By default, `name`. */
  readonly to?: Name;
  /** By default, the bucket of `name`. */
  readonly folder?: Folder;
  /** Counts back from the newest version, and wraps around. */
  readonly version?: number;
  /** S3 requests use the bucket of all files. */
  readonly allFiles?: true;
  /** The step is left out unless `name` has a file, or unless it has none. */
  readonly only?: "present" | "absent";
}

export type Step = FileStep | AccountStep;

/** The person signs in, and keeps the credential unless it is for a program `elsewhere`. */
export interface SignOnStep {
  readonly signOn: "session" | "temporary key" | "elsewhere";
  readonly policies: readonly PolicyName[];
  readonly groups?: readonly string[];
  /** The token was issued this many steps ago. */
  readonly age?: number;
}

/** Everybody downloads and uploads the file while rights change, or while all sessions, temporary keys and links expire. */
export interface TransferStep {
  readonly transfer: Name;
  readonly during: AccountStep | SignOnStep | "expiry";
}

/** The owner renames the file's bucket to the bucket of `to`, as `deposito mv` does, and stops after this file. */
export interface RenameStep {
  readonly rename: Name;
  readonly to: Name;
}

/** Unlike a `Step`, the others need more than one request, or a provider. The last makes `cleo-bot` in Cleo's session. */
export type AnyStep = Step | SignOnStep | TransferStep | RenameStep | { readonly makeKey: true };

export const optionalFields = ["via", "allFiles", "version", "folder", "to", "only", "groups", "age"];

const one = fc.constantFrom;
export const sometimes = <T>(times: number, value: fc.Arbitrary<T>) =>
  fc.oneof({ arbitrary: fc.constant(undefined), weight: times - 1 }, { arbitrary: value, weight: 1 });

/** Few actions show whether one of them gives too much, and many whether a missing one is noticed. */
const someActions = fc.oneof(
  fc.subarray([...actions], { minLength: 1, maxLength: 2 }),
  fc.subarray([...actions], { minLength: 3 }),
  fc.subarray([...actions], { minLength: actions.length - 2 }),
);
const rights: fc.Arbitrary<Rights> = fc.array(fc.record({ prefix: one(...prefixes), actions: someActions }), {
  minLength: 1,
  maxLength: 3,
});
const denial = fc.record({ prefix: one(...prefixes.slice(1)), actions: someActions, isDenied: one(true) });
export const policyRights = fc
  .tuple(rights, fc.array(denial, { maxLength: 1 }))
  .map((both) => expressible(both.flat()))
  .filter((each) => each.length > 0);
/** The policy of a temporary key has a limit on its size. */
const keyRights = policyRights.filter((each) => JSON.stringify(policyDocument(each)).length <= 2048);
const user = one(...users, "ann");
const customPolicy = one(...customPolicies);
const policy = one(...policies, ...customPolicies, ...customPolicies);
const keyFields = {
  can: one("read", "add", "write"),
  folders: fc.subarray(folders.slice(1), { minLength: 1, maxLength: 2 }),
};

type Fields = Record<string, fc.Arbitrary<unknown>>;
/** The model would not know if another step replaced a bucket's policy, or if an administrator changed the accounts. */
type RandomKind = Exclude<
  AccountStep["account"],
  "setBucketPolicy" | "setAdmin" | "addAccountOfOther" | "removeLastingKeys"
>;
const accountKinds: Record<RandomKind, readonly [weight: number, fields: Fields]> = {
  addUser: [3, { user, rights }],
  setRights: [8, { user, rights }],
  setPassword: [1, { user }],
  disable: [1, { user }],
  enable: [4, { user }],
  removeUser: [1, { user }],
  changePassword: [1, { user }],
  signIn: [3, { user }],
  signOut: [1, { user }],
  endLinks: [1, { user }],
  assumeRole: [4, { user, rights: sometimes(2, keyRights) }],
  setPolicy: [3, { policy: customPolicy, rights: policyRights }],
  removePolicy: [1, { policy: customPolicy }],
  attach: [3, { user, policy }],
  detach: [3, { user, policy }],
  join: [3, { user }],
  leave: [2, { user }],
  setGroupPolicy: [3, { policy }],
  disableGroup: [1, {}],
  enableGroup: [3, {}],
  removeGroup: [1, {}],
  addServiceAccount: [1, { user: one("ann"), rights: sometimes(2, policyRights) }],
  editServiceAccount: [
    3,
    {
      user: one("ann"),
      rights: sometimes(2, policyRights),
      isDisabled: one(undefined, true, false, false),
      rotates: one(undefined, true),
    },
  ],
  revokeTokens: [1, { user }],
  removeServiceAccount: [1, { user }],
  addKey: [1, keyFields],
  removeKey: [1, {}],
};

const accountStepOf = (account: string, fields: Fields) =>
  fc.record({ account: one(account), ...fields }) as fc.Arbitrary<AccountStep>;
export const accountStep = fc.oneof(
  ...Object.entries(accountKinds).map(([account, [weight, fields]]) => ({
    arbitrary: accountStepOf(account, fields),
    weight,
  })),
);

export const stocked = [
  "apricots/anchovy",
  "apricots/drawers/bassoon",
  "apricots/drawing",
  "bilberry/emerald",
] as const;
/** These reach the most files, or leave something behind that later steps and changes of rights act on. */
const frequent = [
  "link",
  "move",
  "copy",
  "s3Copy",
  "s3Put",
  "delete",
  "s3Delete",
  "restore",
  "restoreFrom",
  "revert",
  "tar",
  "setReplicas",
  "pastChanges",
  "history",
];
export const fileStep = fc.record({
  operation: one(...operations.keys(), ...frequent, ...frequent, ...frequent),
  by: one(undefined, "ann", "ann", "ann", "ann", "bob", "bob", "ann-bot", "key"),
  via: sometimes(3, one("session", "session", "temporary key", "temporary key", "link", "old secret")),
  name: one(...names, ...stocked, ...stocked),
  to: one(...names),
  folder: one(...folders),
  version: one(0, 1, 1, 2),
  allFiles: sometimes(5, one(true)),
}) as fc.Arbitrary<FileStep>;

/** The steps that prepare a step, and the step itself. */
export function prepared(step: FileStep): readonly FileStep[] {
  return [...(operationNamed(step.operation).after ?? []).map((operation) => ({ ...step, operation })), step];
}

/** Rights may change, or another key may take over, between the start of an upload and its end. */
const fileSteps = fc
  .tuple(fileStep, sometimes(3, accountStep), sometimes(6, one(...users)))
  .map(([step, between, by]) => {
    const steps: readonly Step[] = prepared(step);
    if (steps.length === 1 || step.by === undefined) return steps;
    return [...steps.slice(0, -1), ...(between ? [between] : []), { ...step, by: by ?? step.by }];
  });

/** Gives most names two versions, in a bucket with object lock and in one that has only the undo history. */
export const opening: readonly FileStep[] = [
  { operation: "keepHistory", name: "apricots/anchovy", folder: "" },
  { operation: "createLockedBucket", name: "apricots/anchovy" },
  { operation: "createBucket", name: "bilberry/emerald" },
  ...stocked.flatMap((each) => [
    { operation: "put", name: each },
    { operation: "s3Put", name: each },
  ]),
];

export function sequence(length: number): fc.Arbitrary<readonly Step[]> {
  const holders = fc.tuple(
    ...users.map((each) => accountStepOf("addUser", { user: one(each), rights })),
    accountStepOf("signIn", { user: one("ann") }),
    accountStepOf("assumeRole", { ...accountKinds.assumeRole[1], user: one("ann") }),
    accountStepOf("setPolicy", { policy: one("first"), rights: policyRights }),
    accountStepOf("addServiceAccount", accountKinds.addServiceAccount[1]),
    accountStepOf("addKey", keyFields),
  );
  const rest = fc.array(
    fc.oneof({ arbitrary: fileSteps, weight: 6 }, { arbitrary: accountStep.map((step) => [step]), weight: 1 }),
    { minLength: length, maxLength: length },
  );
  // The copy drops the fields that are undefined.
  return fc
    .tuple(holders, rest)
    .map(([first, others]) => JSON.parse(JSON.stringify([...opening, ...first, ...others.flat()])) as Step[]);
}

export interface Tour {
  readonly name?: Name;
  readonly to?: Name;
  /** Whether the target has a file. */
  readonly replaces?: boolean;
  /** These come after the users have been added. */
  readonly first?: readonly Step[];
  /** Ann uses a token from `first`, and tries only the operations of the S3 port. */
  readonly via?: "temporary key" | "link";
}

/** Ann tries every operation with the given rights. Before each, the owner resets the source and the target. */
export function tour(
  given: Rights,
  { name = "apricots/drawers/bassoon", to = "apricots/drawers/caravan", replaces = false, first = [], via }: Tour = {},
): readonly Step[] {
  return [
    ...opening,
    { account: "addUser", user: "ann", rights: given },
    { account: "addUser", user: "bob", rights: [] },
    ...first,
    ...[...operations.keys()]
      .filter((each) => via === undefined || !(each in httpOperations))
      .flatMap((operation): readonly Step[] => [
        { operation: "s3Put", name, only: "absent" },
        replaces
          ? { operation: "s3Put", name: to, only: "absent" }
          : { operation: "s3Delete", name: to, only: "present" },
        ...prepared({ operation, by: "ann", name, to, version: 1, ...(via && { via }) }),
      ]),
    { account: "signIn", user: "ann" },
    { account: "signOut", user: "ann" },
    { account: "endLinks", user: "ann" },
  ];
}
