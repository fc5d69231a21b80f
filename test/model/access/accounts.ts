/** The reference model of users, groups, policies, service accounts and keys: who may do what, and with which secret. */
import type { Credentials } from "../server.ts";
import type { Prefix } from "./markers.ts";

export const actions = ["list", "get", "add", "put", "delete", "lock", "bucket", "configure"] as const;
export const users = ["ann", "bob"] as const;
export const customPolicies = ["first", "second"] as const;

export type Action = (typeof actions)[number];
export type Rights = readonly {
  readonly prefix: Prefix;
  readonly actions: readonly Action[];
  /** Only in a policy. */
  readonly isDenied?: true;
}[];
export type UserName = (typeof users)[number];
/** `ann-bot` is Ann's service account, and `key` is an access key. */
export type Holder = UserName | `${UserName}-bot` | "key";

const builtInPolicies = {
  readonly: [{ prefix: "", actions: ["get"] }],
  writeonly: [{ prefix: "", actions: ["put"] }],
  readwrite: [{ prefix: "", actions }],
} as const satisfies Record<string, Rights>;
export const policies = [...customPolicies, "readonly", "writeonly", "readwrite"] as const;
export type PolicyName = (typeof policies)[number];

const presets = {
  read: ["list", "get"],
  add: ["list", "get", "add"],
  write: actions.filter((action) => action !== "configure"),
} as const;

interface Operations {
  addUser: { user: UserName; rights: Rights };
  setRights: { user: UserName; rights: Rights };
  setPassword: { user: UserName };
  disable: { user: UserName };
  enable: { user: UserName };
  removeUser: { user: UserName };
  /** The user makes these five. */
  changePassword: { user: UserName };
  signIn: { user: UserName };
  signOut: { user: UserName };
  endLinks: { user: UserName };
  /** `rights` is the temporary key's own policy. */
  assumeRole: { user: UserName; rights?: Rights };
  setPolicy: { policy: (typeof customPolicies)[number]; rights: Rights };
  removePolicy: { policy: (typeof customPolicies)[number] };
  attach: { user: UserName; policy: PolicyName };
  detach: { user: UserName; policy: PolicyName };
  /** There is one group, which the first `join` creates. */
  join: { user: UserName };
  leave: { user: UserName };
  setGroupPolicy: { policy: PolicyName };
  disableGroup: object;
  enableGroup: object;
  removeGroup: object;
  /** The owner puts a policy that names the user on the bucket `apricots`. Nobody may replace it afterwards. */
  setBucketPolicy: { user: UserName; rights: Rights };
  /** `rights` is the account's own policy. */
  addServiceAccount: { user: UserName; rights?: Rights };
  removeServiceAccount: { user: UserName };
  addKey: { can: keyof typeof presets; folders: readonly Prefix[] };
  removeKey: object;
}

export type AccountStep = { [K in keyof Operations]: Readonly<{ account: K } & Operations[K]> }[keyof Operations];

interface Account {
  secret: string;
  /** Undefined for a service account without a policy. */
  rights: Rights | undefined;
  policies: readonly PolicyName[];
  isDisabled: boolean;
  isMember?: boolean;
  locksUploads?: boolean;
  ofBucketPolicy?: Rights;
  readonly addedIn: number;
  /** Changes whenever the sessions end. */
  sessionEpoch: number;
  /** Changes whenever the links end. */
  linkEpoch: number;
}

/** If `isWhole` is set, `path` is a folder, and nothing in it may be denied. */
function allows(rights: Rights, action: Action, path: string, isWhole: boolean): boolean {
  const named = rights.filter(
    ({ actions: given }) => given.includes(action) || (action === "add" && given.includes("put")),
  );
  return (
    named.some(({ prefix }) => path.startsWith(prefix)) &&
    !named.some(({ prefix, isDenied }) => isDenied && (path.startsWith(prefix) || (isWhole && prefix.startsWith(path))))
  );
}

const parentOf = (holder: Holder) => users.find((user) => holder === `${user}-bot`);

/** What a holder may do at one moment. */
export interface Abilities {
  /** `path` is a name, or a prefix that must be covered as a whole. */
  may(action: Action, path: string): boolean;
  /** Whether the holder has the action for anything under the path. */
  mayWithin(action: Action, path: string): boolean;
  /** Whether a policy's document has a say, and not only rights on folders. */
  readonly hasDocument?: boolean;
  /** A key with the preset `add` may lock what it uploads. */
  readonly locksUploads?: boolean;
}

export const noAbilities: Abilities = { may: () => false, mayWithin: () => false };

export class Accounts {
  readonly #accounts = new Map<Holder, Account>();
  readonly #policies = new Map<PolicyName, Rights>(Object.entries(builtInPolicies) as [PolicyName, Rights][]);
  /** The last secret of each holder, even of a removed one. */
  readonly #secrets = new Map<Holder, string>();
  #group: { policies: readonly PolicyName[]; isDisabled: boolean } | undefined;

  credentials(holder: Holder): Credentials {
    return { clientId: holder, secret: this.#secrets.get(holder) ?? "a secret that nobody has" };
  }

  exists(holder: Holder): boolean {
    return this.#accounts.has(holder);
  }

  /** Tells a holder from an earlier one of the same name. */
  idOf(holder: Holder): string {
    return `${holder} ${this.#accounts.get(holder)?.addedIn}`;
  }

  isActive(holder: Holder): boolean {
    const parent = parentOf(holder);
    return this.#accounts.get(holder)?.isDisabled === false && (parent === undefined || this.isActive(parent));
  }

  policiesOf(user: UserName): readonly PolicyName[] {
    return this.#accounts.get(user)?.policies ?? [];
  }

  /** What the holder's own rights name, and a bucket policy that is about it, even where they allow nothing. */
  prefixesNamedFor(holder: Holder): readonly Prefix[] {
    const { rights = [], ofBucketPolicy = [] } = this.#accounts.get(holder) ?? {};
    return [...rights, ...ofBucketPolicy].map(({ prefix }) => prefix);
  }

  /** The prefixes in all that gives the holder rights, even where a `Deny` takes them away again. */
  allowedPrefixes(holder: Holder): readonly Prefix[] {
    return this.#limitsOf(holder)
      .flat()
      .flatMap(({ prefix, isDenied }) => (isDenied ? [] : prefix));
  }

  /** The rights of the holder and of its parent, each with those of their policies. All must allow a request. */
  #limitsOf(holder: Holder): Rights[] {
    return [holder, parentOf(holder)].flatMap((each) => {
      const { rights, policies: own = [], isMember } = (each && this.#accounts.get(each)) ?? {};
      const group = isMember ? this.#group : undefined;
      const attached = [...own, ...(group?.policies ?? [])];
      return rights === undefined ? [] : [[...rights, ...attached.flatMap((name) => this.#policies.get(name) ?? [])]];
    });
  }

  sessionEpoch(holder: Holder): number | undefined {
    return this.#accounts.get(holder)?.sessionEpoch;
  }

  linkEpoch(holder: Holder): number | undefined {
    return this.#accounts.get(holder)?.linkEpoch;
  }

  /**
   * `listed` is the prefix of an S3 listing. As at Amazon, a `Deny` of longer prefixes does not apply to it. `narrowing`
   * is the policy of a temporary key.
   */
  abilities(holder: Holder, listed?: string, narrowing?: Rights): Abilities {
    const isInDisabledGroup = this.#group?.isDisabled && this.#accounts.get(parentOf(holder) ?? holder)?.isMember;
    if (!this.isActive(holder) || isInDisabledGroup) return noAbilities;
    const limits = this.#limitsOf(holder);
    if (narrowing !== undefined) limits.push([...narrowing]);
    const ofBucket = this.#accounts.get(parentOf(holder) ?? holder)?.ofBucketPolicy ?? [];
    const applies = ({ prefix, isDenied }: Rights[number]) => !isDenied || listed?.startsWith(prefix) !== false;
    const has = (action: Action, path: string, isWhole: boolean) =>
      limits.every((rights) =>
        allows(
          [...rights, ...ofBucket].filter((right) => action !== "list" || applies(right)),
          action,
          path,
          isWhole,
        ),
      );
    const may = (action: Action, path: string) => has(action, path, path === "" || path.endsWith("/"));
    const ends = limits.flat().map(({ prefix }) => prefix);
    const mayWithin = (action: Action, path: string) =>
      [path, ...ends].some((each) => each.startsWith(path) && has(action, each, false));
    const written = [...customPolicies.flatMap((name) => this.#policies.get(name) ?? []), ...ofBucket];
    const hasDocument =
      narrowing !== undefined ||
      [...limits.flat(), ...ofBucket].some((right) => written.includes(right)) ||
      (parentOf(holder) !== undefined && this.#accounts.get(holder)?.rights !== undefined);
    return { may, mayWithin, hasDocument, locksUploads: this.#accounts.get(holder)?.locksUploads === true };
  }

  /** Applies a step, and returns `ok`, `idle` if the manual leaves open whether it is an error, or why it is refused. */
  apply(step: AccountStep, secret: string, stepNumber: number): string {
    const create = (holder: Holder, rights: Rights | undefined, locksUploads = false) => {
      if (this.exists(holder)) return "name taken";
      this.#accounts.set(holder, {
        secret,
        rights,
        locksUploads,
        policies: [],
        isDisabled: false,
        addedIn: stepNumber,
        sessionEpoch: stepNumber,
        linkEpoch: stepNumber,
      });
      this.#secrets.set(holder, secret);
      return "ok";
    };
    const remove = (holder: Holder) => (this.#accounts.delete(holder) ? "ok" : "no such key");
    if (step.account === "addUser") return create(step.user, step.rights);
    if (step.account === "removeKey") return remove("key");
    if (step.account === "addKey")
      return create(
        "key",
        step.folders.map((prefix) => ({ prefix, actions: presets[step.can] })),
        step.can === "add",
      );
    if (step.account === "setPolicy") {
      this.#policies.set(step.policy, step.rights);
      return "ok";
    }
    if (step.account === "removePolicy") {
      if ([...this.#accounts.values(), this.#group].some((each) => each?.policies.includes(step.policy)))
        return "in use";
      return this.#policies.delete(step.policy) ? "ok" : "idle";
    }
    if (!("user" in step)) return this.#changeGroup(step);
    const user = this.#accounts.get(step.user);
    if (user === undefined) return "no such user";
    const change = (fields: Partial<Account>) => {
      this.#secrets.set(step.user, Object.assign(user, fields).secret);
      return "ok";
    };
    const ended = { sessionEpoch: stepNumber, linkEpoch: stepNumber };
    switch (step.account) {
      case "setRights":
        return change({ rights: step.rights });
      case "setPassword":
        return change({ secret, ...ended });
      case "disable":
        return change({ isDisabled: true, ...ended });
      case "enable":
        return change({ isDisabled: false });
      case "removeUser":
        remove(`${step.user}-bot`);
        return remove(step.user);
      case "changePassword":
        return user.isDisabled ? "disabled" : change({ secret, ...ended });
      case "signIn":
      case "assumeRole":
        return user.isDisabled ? "disabled" : "ok";
      case "signOut":
        return user.isDisabled ? "disabled" : change({ sessionEpoch: stepNumber });
      case "endLinks":
        return user.isDisabled ? "disabled" : change({ linkEpoch: stepNumber });
      case "attach":
        if (!this.#policies.has(step.policy)) return "no such policy";
        return user.policies.includes(step.policy) ? "idle" : change({ policies: [...user.policies, step.policy] });
      case "detach":
        if (!user.policies.includes(step.policy)) return "idle";
        return change({ policies: user.policies.filter((each) => each !== step.policy) });
      case "join":
        this.#group ??= { policies: [], isDisabled: false };
        return change({ isMember: true });
      case "leave":
        return this.#group === undefined ? "no such group" : change({ isMember: false });
      case "setBucketPolicy":
        return change({ ofBucketPolicy: step.rights });
      case "addServiceAccount":
        return create(`${step.user}-bot`, step.rights);
      case "removeServiceAccount":
        return remove(`${step.user}-bot`);
    }
  }

  #changeGroup(step: AccountStep): string {
    if (this.#group === undefined) return "no such group";
    if (step.account === "setGroupPolicy") {
      if (!this.#policies.has(step.policy)) return "no such policy";
      this.#group.policies = [step.policy];
    } else if (step.account === "removeGroup") {
      if ([...this.#accounts.values()].some(({ isMember }) => isMember)) return "has members";
      this.#group = undefined;
    } else this.#group.isDisabled = step.account === "disableGroup";
    return "ok";
  }
}
