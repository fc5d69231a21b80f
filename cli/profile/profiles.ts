import { existsSync, mkdirSync, rmSync, statSync } from "node:fs";
import { dirname, join } from "node:path";
import { readJsonFile } from "../../node/config/settings-file.ts";
import { CommandError } from "../errors/command-error.ts";
import type { Texts } from "../texts/texts.ts";
import { configFolder } from "./app-folders.ts";
import { parseEndpoints } from "./parse-endpoints.ts";
import { resolveSymlink, writePrivateFile } from "./private-file.ts";

/** A cluster that is known here, and who we are there. */
export interface Profile {
  /** The URLs of its nodes. */
  readonly endpoints: readonly string[];
  /** Those of them that the cluster named; see `KnownNodes`. */
  readonly members?: readonly string[] | undefined;
  readonly clientId?: string | undefined;
  readonly secret?: string | undefined;
  /** The certificates of the authority that alone is believed, in PEM; left out: those that everyone knows. */
  readonly ca?: string | undefined;
  /** For operators. */
  readonly adminToken?: string | undefined;
  /** Of a secret that was asked for, and may have taken the place of this one without an answer. */
  readonly rotationKey?: string | undefined;
}

interface ProfilesFile {
  /** The one that is used when none is named. */
  readonly current: string | undefined;
  readonly profiles: Readonly<Record<string, Profile>>;
}

const lockPollMs = 10;
/** A change takes milliseconds: what has lasted so long was killed in the middle. */
const staleLockMs = 2000;

/** The profiles of one person: a file that only its owner can read, replaced as a whole. */
export class Profiles {
  readonly file: string;
  /** The one that the environment names. */
  readonly environmentProfile: string | undefined;

  constructor(environment: NodeJS.ProcessEnv) {
    this.environmentProfile = environment["DEPOSITO_PROFILE"]?.trim() || undefined;
    this.file = environment["DEPOSITO_PROFILES"] || join(configFolder(environment), "profiles.json");
  }

  /** The one in use: by the environment, or else by the last command that chose one. */
  get current(): string | undefined {
    return this.environmentProfile ?? this.#read().current;
  }

  get names(): readonly string[] {
    return Object.keys(this.#read().profiles).sort();
  }

  find(name: string): Profile | undefined {
    const { profiles } = this.#read();
    return Object.hasOwn(profiles, name) ? profiles[name] : undefined;
  }

  /** @throws {CommandError} `usage` where there is no such profile */
  get(name: string, texts: Texts): Profile {
    const profile = this.find(name);
    if (profile !== undefined) return profile;
    throw new CommandError("usage", texts.noProfile(name), texts.noProfileHint(this.names));
  }

  /** The secrets that profiles have of a client, whatever they are called. */
  secretsOf(clientId: string): readonly string[] {
    const matching = Object.values(this.#read().profiles).filter((profile) => profile.clientId === clientId);
    return [...new Set(matching.flatMap(({ secret }) => secret ?? []))];
  }

  /**
   * Adds or replaces a profile; the first one is used from then on when none is named. Another client's profile of that name gets a new
   * name, which is answered: its secret may be nowhere else, and its files would be out of reach.
   */
  save(name: string, profile: Profile, use: boolean): { readonly clientId: string; readonly name: string } | undefined {
    let renamed: { readonly clientId: string; readonly name: string } | undefined;
    this.#update(({ current, profiles }) => {
      const previous = Object.hasOwn(profiles, name) ? profiles[name] : undefined;
      const { clientId = profile.clientId } = previous ?? {};
      const saved: Record<string, Profile> = { ...profiles, [name]: profile };
      if (previous !== undefined && clientId !== undefined && clientId !== profile.clientId) {
        renamed = { clientId, name: freeName(saved, clientId, previous) };
        saved[renamed.name] = { ...saved[renamed.name], ...previous };
      }
      // What is in use stays in use, under its new name, too.
      const kept = current === name ? (renamed?.name ?? name) : (current ?? name);
      return { current: use ? name : kept, profiles: saved };
    });
    return renamed;
  }

  /** From now on, `name` is used when none is named. */
  use(name: string): void {
    this.#update((stored) => ({ ...stored, current: name }));
  }

  /** Keeps where the nodes are now, and all else as it is; unless a login has replaced `seen`, the profile as it was read. */
  updateNodes(name: string, seen: Profile, nodes: Pick<Profile, "endpoints" | "members">): void {
    this.#update((stored) => {
      const profile = stored.profiles[name];
      return profile === undefined || profile.endpoints.join() !== seen.endpoints.join()
        ? stored
        : { ...stored, profiles: { ...stored.profiles, [name]: { ...profile, ...nodes } } };
    });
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
      throw new CommandError("usage", (error as Error).message, `mend or remove ${this.file}`);
    }
  }

  /** One command after the other: what two had read at once, only one of them would have written, and the other's secret would be lost. */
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

/** A name under which a client's profile replaces no other secret, not even one of the same client: either may be the newer. */
function freeName(profiles: ProfilesFile["profiles"], clientId: string, { secret }: Profile): string {
  const baseName = `client-${clientId.slice(0, 8)}`;
  let name = baseName;
  for (let count = 2; Object.hasOwn(profiles, name) && profiles[name]?.secret !== secret; count++)
    name = `${baseName}-${count}`;
  return name;
}

/** False when another has made it. */
function tryLock(folder: string): boolean {
  try {
    mkdirSync(folder);
    return true;
  } catch (error) {
    if ((error as NodeJS.ErrnoException).code === "EEXIST") return false;
    throw error;
  }
}

/** A person may have edited it. What were taken for no profiles would be gone with the next login, secrets included. */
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
