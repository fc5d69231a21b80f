/** The reference model of users, people, groups, policies and keys: who may do what, and with which secret. */
import type { Credentials } from "../server.ts";
import { type Bucket, buckets, type Prefix } from "./markers.ts";

export const actions = ["list", "get", "add", "put", "delete", "lock", "bucket", "configure"] as const;
export const users = ["ann", "bob"] as const;
/** She comes from the identity provider. */
export const person = "cleo";
/** `ann-bot` is Ann's service account, `cleo-bot` is a key that Cleo has made, and `key` is an access key. */
export const holders = [...users, person, "ann-bot", "bob-bot", "cleo-bot", "key"] as const;
/** What a policy can deny apart from the action that includes it. */
export const effects = ["destroy", "retag", "createBucket", "publish"] as const;
export const customPolicies = ["first", "second"] as const;

export type Action = (typeof actions)[number];
export type Effect = (typeof effects)[number];
export type Rights = readonly {
  readonly prefix: Prefix;
  readonly actions: readonly Action[];
  /** Only in a policy. */
  readonly isDenied?: true;
  /** Only with `isDenied`. */
  readonly effect?: Effect;
  /** Only in a policy: the right counts for a token that has this group. */
  readonly group?: string;
}[];
export type UserName = (typeof users)[number];
export type Holder = (typeof holders)[number];

/** A token of the provider. */
export interface Token {
  readonly policies: readonly PolicyName[];
  readonly groups: readonly string[];
  readonly issuedMs: number;
}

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
  /** The model knows what this gives on files. An administrator itself must not try the operations of the owner. */
  setAdmin: { user: UserName; admin: boolean };
  /** The user makes the service account of another user, which only an administrator may. */
  addAccountOfOther: { user: UserName; other: UserName };
  removeLastingKeys: { user: UserName };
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
  /** The owner replaces the policy of a bucket, by default `apricots`. Without rights, the policy is removed. */
  setBucketPolicy: { user: UserName | typeof person; rights: Rights; bucket?: Bucket };
  /** `rights` is the account's own policy. */
  addServiceAccount: { user: UserName; rights?: Rights };
  editServiceAccount: { user: UserName; rights?: Rights; isDisabled?: boolean; rotates?: true };
  /** The owner ends the user's sessions, temporary keys and links. */
  revokeTokens: { user: UserName };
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
  isAdmin?: boolean;
  /** The `idOf` the administrator who made this account for another user. */
  madeBy?: string;
  locksUploads?: boolean;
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

/** Rights on a folder list and read earlier versions only if they may also replace or delete there. */
function onVersions(rights: Rights): Rights {
  const writes = (prefix: Prefix) =>
    rights.some((each) => each.prefix === prefix && (each.actions.includes("put") || each.actions.includes("delete")));
  const isLeft = (action: Action) => action !== "list" && action !== "get";
  return rights.map((right) => (writes(right.prefix) ? right : { ...right, actions: right.actions.filter(isLeft) }));
}

const parentOf = (holder: Holder) => holders.find((user) => holder === `${user}-bot`);

/** What a holder may do at one moment. */
export interface Abilities {
  /** `path` is a name, or a prefix that must be covered as a whole. */
  may(action: Action, path: string): boolean;
  /** Whether the holder has the action for anything under the path. */
  mayWithin(action: Action, path: string): boolean;
  /** Each limit must allow `put` or `configure`, but a key's own limit and its user's need not allow the same one. */
  mayMakePrivate?(path: string): boolean;
  /** The same for `bucket` and `configure`, which both allow some settings of a bucket. */
  maySetBucket(folder: string): boolean;
  /** Whether a `Deny` has left no action on the files of a subfolder. Rights on the bucket's settings do not open it. */
  isClosed?(path: string): boolean;
  /** Whether a policy's document has a say, and not only rights on folders. */
  readonly hasDocument?: boolean;
  /** Whether a policy has a say, even a built-in one. Only a policy covers other keys' uploads. */
  readonly hasPolicy?: boolean;
  /** A key with the preset `add` may lock what it uploads. */
  readonly locksUploads?: boolean;
  /** What is left for the trash and S3 versions. */
  readonly ofVersions?: Abilities;
}

export const noAbilities: Abilities = { may: () => false, mayWithin: () => false, maySetBucket: () => false };

export class Accounts {
  readonly #accounts = new Map<Holder, Account>();
  readonly #policies = new Map<PolicyName, Rights>(Object.entries(builtInPolicies) as [PolicyName, Rights][]);
  /** The last secret of each holder, even of a removed one. */
  readonly #secrets = new Map<Holder, string>();
  #group: { policies: readonly PolicyName[]; isDisabled: boolean } | undefined;
  readonly #bucketPolicies = new Map<string, { readonly user: Holder; readonly rights: Rights }>();
  /** The ids that the node has generated. */
  readonly #ids = new Map<Holder, string>();
  #newestToken: Token | undefined;

  credentials(holder: Holder): Credentials {
    return {
      clientId: this.#ids.get(holder) ?? holder,
      secret: this.#secrets.get(holder) ?? "a secret that nobody has",
    };
  }

  /** Returns the token without the policies that do not exist. If none is left, the sign-in is refused, but still counts. */
  signOn(sent: Token, id: string, stepNumber: number): Token {
    const token = { ...sent, policies: sent.policies.filter((name) => this.#policies.has(name)) };
    if (token.policies.length > 0 && this.#create(person, [], "no secret", stepNumber) === "ok")
      this.#ids.set(person, id);
    if (this.exists(person) && token.issuedMs >= (this.#newestToken?.issuedMs ?? 0)) this.#newestToken = token;
    return token;
  }

  addKeyOfPerson({ clientId, secret }: Credentials, stepNumber: number): void {
    this.#create("cleo-bot", [{ prefix: "", actions: presets.write }], secret, stepNumber);
    this.#ids.set("cleo-bot", clientId);
  }

  /** Whether the person's newest token says something else. */
  isOutdated(token: Token | undefined): boolean {
    const [own, newest] = [token, this.#newestToken].map((each) => JSON.stringify([each?.policies, each?.groups]));
    return token !== undefined && own !== newest;
  }

  /** A bucket's policy goes with the bucket. */
  keepBucketPolicies(exists: (bucket: string) => boolean): void {
    for (const bucket of this.#bucketPolicies.keys()) if (!exists(bucket)) this.#bucketPolicies.delete(bucket);
  }

  ofBucketPolicies(holder: Holder): Rights {
    return [...this.#bucketPolicies.values()].flatMap(({ user, rights }) =>
      user === (parentOf(holder) ?? holder) ? rights : [],
    );
  }

  denials(holder: Holder, token?: Token): Rights {
    return [...new Set(this.#limitsOf(holder, token).flat())].filter(({ isDenied }) => isDenied);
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
    const { rights = [] } = this.#accounts.get(holder) ?? {};
    return [...rights, ...this.ofBucketPolicies(holder)].map(({ prefix }) => prefix);
  }

  /** What a description of the holder names: its own rights, where it may act, and what is denied to it. */
  describedPrefixes(holder: Holder, token?: Token): readonly Prefix[] {
    const { mayWithin } = this.abilities(holder, undefined, undefined, token);
    return [
      ...this.prefixesNamedFor(holder),
      ...this.allowedPrefixes(holder, token).filter((prefix) => actions.some((action) => mayWithin(action, prefix))),
      ...this.denials(holder, token).map(({ prefix }) => prefix),
    ];
  }

  /** The prefixes in all that gives the holder rights, even where a `Deny` takes them away again. */
  allowedPrefixes(holder: Holder, token?: Token): readonly Prefix[] {
    return this.#limitsOf(holder, token)
      .flat()
      .flatMap(({ prefix, isDenied }) => (isDenied ? [] : prefix));
  }

  /** The buckets in which the holder would have a right if nothing were denied. */
  allowedBuckets(holder: Holder, token?: Token): readonly Bucket[] {
    return buckets.filter((bucket) =>
      this.#limitsOf(holder, token).every((rights) =>
        rights.some(({ prefix, isDenied }) => !isDenied && (bucket.startsWith(prefix) || prefix.startsWith(bucket))),
      ),
    );
  }

  /**
   * The rights of the holder and of its parent, each with those of their policies. A person has those of the newest token
   * and of the credential's own. All must allow a request.
   */
  #limitsOf(holder: Holder, token?: Token, ofFolders = (rights: Rights) => rights): Rights[] {
    const ofPolicy = (name: PolicyName) =>
      name === "readonly" ? ofFolders(builtInPolicies.readonly) : (this.#policies.get(name) ?? []);
    const given = (to: Holder, attached: readonly PolicyName[], groups: readonly string[] = []) =>
      [...attached.flatMap(ofPolicy), ...this.ofBucketPolicies(to)].filter(
        ({ group }) => group === undefined || groups.includes(group),
      );
    return [holder, parentOf(holder) ?? []].flat().flatMap((each): Rights[] => {
      if (each === person)
        return [this.#newestToken ?? [], token ?? []].flat().map((one) => given(each, one.policies, one.groups));
      const { rights, policies: own = [], isMember, isAdmin } = this.#accounts.get(each) ?? {};
      if (rights === undefined) return [];
      if (parentOf(each) !== undefined) return [rights];
      const group = isMember ? this.#group : undefined;
      return [
        [
          ...(isAdmin ? builtInPolicies.readwrite : ofFolders(rights)),
          ...given(each, [...own, ...(group?.policies ?? [])]),
        ],
      ];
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
  abilities(holder: Holder, listed?: string, narrowing?: Rights, token?: Token): Abilities {
    const isInDisabledGroup = this.#group?.isDisabled && this.#accounts.get(parentOf(holder) ?? holder)?.isMember;
    if (!this.isActive(holder) || isInDisabledGroup) return noAbilities;
    const within = (limits: Rights[]) => this.#abilitiesWithin(holder, limits, listed, narrowing);
    const whole = within(this.#limitsOf(holder, token));
    const { may, mayWithin } = within(this.#limitsOf(holder, token, onVersions));
    return { ...whole, ofVersions: { ...whole, may, mayWithin } };
  }

  #abilitiesWithin(holder: Holder, limits: Rights[], listed?: string, narrowing?: Rights): Abilities {
    if (narrowing !== undefined) limits.push([...narrowing]);
    const ofBucket = this.ofBucketPolicies(holder);
    const applies = ({ prefix, isDenied }: Rights[number]) => !isDenied || listed?.startsWith(prefix) !== false;
    const has = (action: Action, path: string, isWhole: boolean) =>
      limits.every((rights) =>
        allows(
          rights.filter((right) => action !== "list" || applies(right)),
          action,
          path,
          isWhole,
        ),
      );
    const may = (action: Action, path: string) => has(action, path, path === "" || path.endsWith("/"));
    const ends = limits.flat().map(({ prefix }) => prefix);
    const mayWithin = (action: Action, path: string) =>
      [path, ...ends].some((each) => each.startsWith(path) && has(action, each, false));
    const readDenials = limits.flat().filter((right) => right.isDenied && right.actions.includes("get"));
    const isClosed = (path: string) =>
      readDenials.some(({ prefix }) => /\/./.test(prefix) && path.startsWith(prefix)) &&
      !(["list", "add", "delete"] as const).some((action) => mayWithin(action, path));
    const written = [...customPolicies.flatMap((name) => this.#policies.get(name) ?? []), ...ofBucket];
    const hasDocument =
      narrowing !== undefined ||
      holder.startsWith(person) ||
      [...limits.flat(), ...ofBucket].some((right) => written.includes(right)) ||
      (parentOf(holder) !== undefined && this.#accounts.get(holder)?.rights !== undefined);
    const builtIn: Rights = Object.values(builtInPolicies).flat();
    const hasPolicy = hasDocument || limits.flat().some((right) => builtIn.includes(right));
    return {
      may,
      mayWithin,
      mayMakePrivate: (path) =>
        limits.every((rights) => allows(rights, "put", path, false) || allows(rights, "configure", path, false)),
      maySetBucket: (folder) =>
        limits.every((rights) => allows(rights, "bucket", folder, true) || allows(rights, "configure", folder, true)),
      isClosed,
      hasDocument,
      hasPolicy,
      locksUploads: this.#accounts.get(holder)?.locksUploads === true,
    };
  }

  /** Applies a step, and returns `ok`, `idle` if the manual leaves open whether it is an error, or why it is refused. */
  apply(step: AccountStep, secret: string, stepNumber: number): string {
    const create = (holder: Holder, rights: Rights | undefined, locksUploads = false) =>
      this.#create(holder, rights, secret, stepNumber, locksUploads);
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
    if (step.account === "setBucketPolicy") {
      this.#bucketPolicies.set(step.bucket ?? "apricots", step);
      return "ok";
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
      case "setAdmin":
        return change({ isAdmin: step.admin });
      case "addAccountOfOther":
        return this.#addAccountOfOther(step, secret, stepNumber);
      case "removeLastingKeys":
        return this.#removeMadeBy(step.user);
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
      case "addServiceAccount":
        return create(`${step.user}-bot`, step.rights);
      case "editServiceAccount": {
        const bot = this.#accounts.get(`${step.user}-bot`);
        if (bot === undefined) return "no such key";
        const { rights = bot.rights, isDisabled = bot.isDisabled, rotates } = step;
        Object.assign(bot, { rights, isDisabled }, rotates && { secret }, (rotates || step.isDisabled) && ended);
        this.#secrets.set(`${step.user}-bot`, bot.secret);
        return "ok";
      }
      case "revokeTokens":
        return change(ended);
      case "removeServiceAccount":
        return remove(`${step.user}-bot`);
    }
  }

  #create(holder: Holder, rights: Rights | undefined, secret: string, addedIn: number, locksUploads = false): string {
    if (this.exists(holder)) return "name taken";
    const epochs = { addedIn, sessionEpoch: addedIn, linkEpoch: addedIn };
    this.#accounts.set(holder, { secret, rights, locksUploads, policies: [], isDisabled: false, ...epochs });
    this.#secrets.set(holder, secret);
    return "ok";
  }

  #addAccountOfOther({ user, other }: Operations["addAccountOfOther"], secret: string, stepNumber: number): string {
    if (!this.isActive(user) || !this.#accounts.get(user)?.isAdmin) return "no administrator";
    if (!this.exists(other)) return "no such user";
    const outcome = this.#create(`${other}-bot`, undefined, secret, stepNumber);
    const made = this.#accounts.get(`${other}-bot`);
    if (outcome === "ok" && made !== undefined) made.madeBy = this.idOf(user);
    return outcome;
  }

  #removeMadeBy(user: UserName): string {
    for (const [holder, { madeBy }] of this.#accounts) if (madeBy === this.idOf(user)) this.#accounts.delete(holder);
    return "ok";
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
