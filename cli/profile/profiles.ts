/**
 * Reads and updates `profiles.json`, where the CLI saves the endpoints and credentials of each cluster that the user
 * has logged in to.
 */

import { existsSync, mkdirSync, rmSync, statSync } from "node:fs";
import { dirname, join } from "node:path";
import { readJsonFile } from "../../node/config/settings-file.ts";
import { CommandError } from "../errors/command-error.ts";
import type { Texts } from "../texts/texts.ts";
import { configFolder } from "./app-folders.ts";
import { parseEndpoints } from "./parse-endpoints.ts";
import { resolveSymlink, writePrivateFile } from "./private-file.ts";

/** The endpoints of a cluster, and the user's credentials for it. */
export interface Profile {
  /** The URLs of its nodes. */
  readonly endpoints: readonly string[];
  /** The endpoints that the cluster advertised; see `KnownNodes`. */
  readonly members?: readonly string[] | undefined;
  readonly clientId?: string | undefined;
  readonly secret?: string | undefined;
  /** The PEM certificates of the only authority to trust. Default: the public authorities. */
  readonly ca?: string | undefined;
  /** For operators. */
  readonly adminToken?: string | undefined;
  /** Whether `clientId` and `secret` were an operator's at the login. */
  readonly isRoot?: boolean | undefined;
  /** The idempotency key of an unconfirmed secret rotation, which may already have replaced `secret`. */
  readonly rotationKey?: string | undefined;
}

/** The credentials that a command uses, and where. */
export interface Login {
  readonly endpoints: readonly string[];
  readonly clientId: string;
  readonly secret: string;
}

interface ProfilesFile {
  /** The name of the default profile. */
  readonly current: string | undefined;
  readonly profiles: Readonly<Record<string, Profile>>;
}

const lockPollMs = 10;
/** An update takes milliseconds, so a lock this old belongs to a process that was killed. */
const staleLockMs = 2000;

/** One user's profiles. Only its owner can read the file, and each update replaces it atomically. */
export class Profiles {
  readonly file: string;
  /** The profile named by `DEPOSITO_PROFILE`. */
  readonly environmentProfile: string | undefined;

  constructor(environment: NodeJS.ProcessEnv) {
    this.environmentProfile = environment["DEPOSITO_PROFILE"]?.trim() || undefined;
    this.file = environment["DEPOSITO_PROFILES"] || join(configFolder(environment), "profiles.json");
  }

  /** The name of the profile in use: from the environment, or else the saved default. */
  get current(): string | undefined {
    return this.environmentProfile ?? this.#read().current;
  }

  get names(): readonly string[] {
    return Object.keys(this.#read().profiles).sort();
  }

  /** Whether no profile is saved or named. A damaged file is not empty; the command that needs it reports the damage. */
  get isEmpty(): boolean {
    try {
      return this.current === undefined && this.names.length === 0;
    } catch (error) {
      if (error instanceof CommandError) return false;
      throw error;
    }
  }

  find(name: string): Profile | undefined {
    const { profiles } = this.#read();
    return Object.hasOwn(profiles, name) ? profiles[name] : undefined;
  }

  /** @throws {CommandError} `usage` if the profile does not exist */
  get(name: string, texts: Texts): Profile {
    const profile = this.find(name);
    if (profile !== undefined) return profile;
    throw new CommandError("usage", texts.noProfile(name), texts.noProfileHint(this.names));
  }

  /** Returns the secrets that any profile holds for a client. */
  secretsOf(clientId: string, endpoints: readonly string[] = []): readonly string[] {
    const matching = Object.values(this.#read().profiles).filter((profile) =>
      isSameLogin(profile, { clientId, endpoints }),
    );
    return [...new Set(matching.flatMap(({ secret }) => secret ?? []))];
  }

  /**
   * Adds or replaces a profile. The first profile saved becomes the default. If a profile of that name belongs to
   * another client, it is renamed instead of overwritten, because it may hold the only copy of that client's secret.
   * Returns the new name in that case.
   */
  save(name: string, profile: Profile, use: boolean): { readonly clientId: string; readonly name: string } | undefined {
    let renamed: { readonly clientId: string; readonly name: string } | undefined;
    this.#update(({ current, profiles }) => {
      const previous = Object.hasOwn(profiles, name) ? profiles[name] : undefined;
      const clientId = previous?.clientId;
      const saved: Record<string, Profile> = { ...profiles, [name]: profile };
      if (previous !== undefined && clientId !== undefined && !isSameLogin(previous, profile)) {
        renamed = { clientId, name: freeName(saved, clientId, previous) };
        saved[renamed.name] = { ...saved[renamed.name], ...previous };
      }
      // The default profile stays the default, even if it was renamed.
      const kept = current === name ? (renamed?.name ?? name) : (current ?? name);
      return { current: use ? name : kept, profiles: saved };
    });
    return renamed;
  }

  /** Makes `name` the default profile. */
  use(name: string): void {
    this.#update((stored) => ({ ...stored, current: name }));
  }

  /**
   * Updates only the endpoints of a profile. Does nothing if a login has changed them since the caller read the profile
   * as `seen`.
   */
  updateNodes(name: string, seen: Profile, nodes: Pick<Profile, "endpoints" | "members">): void {
    this.#update((stored) => {
      const profile = stored.profiles[name];
      return profile === undefined || profile.endpoints.join() !== seen.endpoints.join()
        ? stored
        : { ...stored, profiles: { ...stored.profiles, [name]: { ...profile, ...nodes } } };
    });
  }

  /** Saves a new secret in every profile that has this login. */
  replaceSecret(login: Login, secret: string): void {
    const hasLogin = (profile: Profile) => isSameLogin(profile, login) && profile.secret === login.secret;
    // Somebody who uses only variables gets no file.
    if (!Object.values(this.#read().profiles).some(hasLogin)) return;
    this.#update(({ current, profiles }) => ({
      current,
      profiles: Object.fromEntries(
        Object.entries(profiles).map(([name, profile]) => [name, hasLogin(profile) ? { ...profile, secret } : profile]),
      ),
    }));
  }

  remove(name: string): void {
    this.#update(({ current, profiles }) => ({
      current: current === name ? undefined : current,
      profiles: Object.fromEntries(Object.entries(profiles).filter(([key]) => key !== name)),
    }));
  }

  #read(): ProfilesFile {
    if (!existsSync(this.file)) return { current: undefined, profiles: {} };
    try {
      return parseProfilesFile(readJsonFile(this.file), this.file);
    } catch (error) {
      throw new CommandError("usage", (error as Error).message, `repair or remove ${this.file}`);
    }
  }

  /**
   * Updates the file under a lock. Otherwise one of two concurrent commands could overwrite the secret that the other
   * saved.
   */
  #update(change: (stored: ProfilesFile) => ProfilesFile): void {
    const file = resolveSymlink(this.file);
    mkdirSync(dirname(file), { recursive: true, mode: 0o700 });
    const lock = `${file}.lock`;
    while (!tryLock(lock)) {
      const lockedAtMs = statSync(lock, { throwIfNoEntry: false })?.mtimeMs ?? Date.now();
      if (Date.now() - lockedAtMs > staleLockMs) rmSync(lock, { recursive: true, force: true });
      else Atomics.wait(new Int32Array(new SharedArrayBuffer(4)), 0, 0, lockPollMs);
    }
    try {
      writePrivateFile(this.file, `${JSON.stringify(change(this.#read()), null, 2)}\n`);
    } finally {
      rmSync(lock, { recursive: true, force: true });
    }
  }
}

const uuidPattern = /^[0-9a-f]{8}-[0-9a-f]{4}-4[0-9a-f]{3}-[89ab][0-9a-f]{3}-[0-9a-f]{12}$/i;

/**
 * Whether two profiles sign in with the same id at the same cluster. A generated id is unique everywhere, but many
 * clusters have a key called `admin`, and none of them may be sent the secrets of another.
 */
export function isSameLogin(one: Pick<Profile, "clientId" | "endpoints">, other: typeof one): boolean {
  if (one.clientId !== other.clientId) return false;
  const isGenerated = one.clientId === undefined || uuidPattern.test(one.clientId);
  return isGenerated || one.endpoints.some((endpoint) => other.endpoints.includes(endpoint));
}

/**
 * Returns a profile name that overwrites no other secret, not even one of the same client, because either may be the
 * newer.
 */
function freeName(profiles: ProfilesFile["profiles"], clientId: string, { secret }: Profile): string {
  const baseName = `client-${clientId.slice(0, 8)}`;
  let name = baseName;
  for (let count = 2; Object.hasOwn(profiles, name) && profiles[name]?.secret !== secret; count++)
    name = `${baseName}-${count}`;
  return name;
}

/** Creates the lock folder. Returns false if another process holds the lock. */
function tryLock(folder: string): boolean {
  try {
    mkdirSync(folder);
    return true;
  } catch (error) {
    if ((error as NodeJS.ErrnoException).code === "EEXIST") return false;
    throw error;
  }
}

/**
 * Validates the file, which the user may have edited. If a malformed file were treated as empty, the next login would
 * erase its secrets.
 */
function parseProfilesFile(parsed: unknown, file: string): ProfilesFile {
  const { current, profiles } = (parsed ?? {}) as { readonly current?: string; readonly profiles?: unknown };
  if (typeof profiles !== "object" || profiles === null || Array.isArray(profiles))
    throw new Error(`${file}: profiles must be an object with a member for each profile`);
  const known = Object.entries(profiles as Record<string, Partial<Profile> | null>).map(([name, profile]) => {
    const { endpoints } = profile ?? {};
    if (!Array.isArray(endpoints)) throw new Error(`${file}: profiles.${name}.endpoints must be a list of URLs`);
    return [name, { ...profile, endpoints: endpoints.flatMap((url) => parseEndpoints(String(url))) }] as const;
  });
  return { current, profiles: Object.fromEntries(known) };
}
