/**
 * The schema and defaults of the cluster's configuration file. Loads the file, applies secrets from the environment,
 * and reports all problems at once, each with the path of its setting.
 */

import { isIP } from "node:net";
import { dirname, resolve } from "node:path";
import { z } from "zod";
import { formatAddress, isLoopback } from "../base/addresses.ts";
import { DepositoError } from "../base/errors.ts";
import { type NodeId, parseNodeId } from "../base/ids.ts";
import { defaultMinFreeBytes } from "../base/settings.ts";
import { missingMessage, settingsErrorMap } from "../base/settings-errors.ts";
import { encryptionModes } from "../peers/transport/encryption.ts";
import { encryptionKeyRule, parseEncryptionKey } from "./encryption-key.ts";
import { openidSchema } from "./openid.ts";
import {
  advertisedAddress,
  listenAddress,
  peerAddress,
  portSettings,
  wildcardAddressWarnings,
} from "./port-settings.ts";
import type { RepeatListener } from "./repeated-settings.ts";
import { fileExists, readJsonFile, readTextFile } from "./settings-file.ts";

/** The validated configuration file, with every default filled in; each `dataDir` is absolute. */
export type Config = z.infer<typeof schema>;
export type NodeConfig = Config["nodes"][number];

/** Maps environment variables to the settings they override, so that secrets can be kept out of the file. */
export const secretVariables = {
  DEPOSITO_SECRET: "secret",
  DEPOSITO_OTHER_SECRET: "otherSecret",
  DEPOSITO_ADMIN_TOKEN: "adminToken",
  DEPOSITO_OTHER_ADMIN_TOKEN: "otherAdminToken",
} as const;

const secret = z.string().min(16, "must have at least 16 characters");
// HTTP strips leading and trailing spaces from a header value.
const adminToken = secret.regex(
  /^(?! )[\x20-\x7e]*(?<! )$/,
  "must be printable ASCII, without a leading or trailing space",
);
const encryptionKey = z.string().refine((text) => parseEncryptionKey(text) !== undefined, encryptionKeyRule);
const origin = z
  .string()
  .refine((text) => text === "*" || isOrigin(text), "must be an origin, like https://app.example.org, or *");
const consoleUrl = z
  .string()
  .refine(
    (text) => /^https?:\/\/[^\s?#@/\\][^\s?#@\\]*$/i.test(text) && URL.canParse(text),
    "must be a URL such as https://example.org/store, without user, query or fragment",
  )
  .transform((text) => new URL(text).href.replace(/\/$/, ""));
const proxy = z
  .string()
  .refine(isProxy, "must be an IP address, a subnet like 10.0.0.0/8, or loopback, linklocal or uniquelocal");
const node = z.strictObject({
  id: z.string().transform((text, context): NodeId => {
    const id = parseNodeId(text);
    if (id !== undefined) return id;
    context.addIssue({
      code: "custom",
      message: "must have 1 to 32 characters from a-z, 0-9 and -, and must not start with -",
    });
    return z.NEVER;
  }),
  role: z.enum(["voter", "storage", "auto"]).default("voter"),
  zone: z.string().min(1).max(64).default("default"),
  /** Nodes with the same machine fail together. Without it, the host of `peer` is the machine. */
  machine: z
    .string()
    .max(255)
    .regex(/^[^\p{C},]+$/u, "must be one or more printable characters, without a comma")
    .optional(),
  dataDir: z.string().min(1),
  api: portSettings,
  peer: portSettings,
  /** The address of the S3 API. Without it, the node does not serve S3. */
  s3: portSettings.optional(),
});

const raft = z
  .strictObject({
    heartbeatMs: z.int().min(5).default(50),
    electionTimeoutMs: z.int().min(20).default(500),
  })
  .prefault({});

/** Exported so that a test can enumerate the settings. */
export const schema = z.strictObject({
  cluster: z.string().min(1).max(64),
  /** Nodes prove membership with it. */
  secret,
  /** A second secret that peers may use during a rotation. */
  otherSecret: secret.optional(),
  /** Which connections between nodes are encrypted. */
  peerEncryption: z.enum(encryptionModes).default("auto"),
  /** Operators' bearer token. */
  adminToken,
  /** A second token that is accepted during a rotation. */
  otherAdminToken: adminToken.optional(),
  /** The operator's key for encryption at rest. Unlike the secrets above, it is never stored or sent to a peer. */
  encryptionKey: encryptionKey.optional(),
  /** A file with the value of `encryptionKey`. */
  encryptionKeyFile: z.string().min(1).optional(),
  /** The previous key, during a rotation. */
  otherEncryptionKey: encryptionKey.optional(),
  otherEncryptionKeyFile: z.string().min(1).optional(),
  /** True makes each start set the store to encrypt all new files. */
  autoEncryption: z.boolean().optional(),
  registration: z.enum(["open", "admin"]).default("admin"),
  /** Who may read a node's metrics. */
  metrics: z.enum(["open", "admin"]).default("admin"),
  /** False turns the console off. The HTTP API is still served. */
  console: z.boolean().optional(),
  /** The URL at which a proxy serves the root of the API port, without a final slash. */
  consoleUrl: consoleUrl.optional(),
  /** The identity provider. Without it, there is no single sign-on. */
  openid: openidSchema.optional(),
  /** Origins besides the node's own that may call the API from a browser, or `*` for all. */
  corsOrigins: z.array(origin).default([]),
  /** The file that gets one line per change and per refusal. Without it, there is no audit log. */
  auditLog: z.string().min(1).optional(),
  /** PEM files for all client-facing ports. Without them, these ports serve plain HTTP. */
  tls: z.strictObject({ certificate: z.string().min(1), key: z.string().min(1) }).optional(),
  /** Proxies whose `X-Forwarded-` headers are trusted. */
  trustedProxies: z.array(proxy).default([]),
  s3: z
    .strictObject({
      /** The URL advertised to clients instead of the node's own address, for example behind a proxy. */
      url: z.url({ protocol: /^https?$/, error: "must be a URL such as https://s3.example.org" }).optional(),
      /** Whether new share links point to the API port, unless `url` is set. By default, they do behind a proxy. */
      linksOnApiPort: z.boolean().optional(),
      /** Whether everyone may read MinIO's scrape paths, which name the root key's buckets. */
      publicMetrics: z.boolean().optional(),
      region: z
        .string()
        .regex(/^[\w-]{1,64}$/, "must be a name such as eu-west-1")
        .optional(),
      /** Whose pages may read responses from buckets without CORS rules. Without it, all origins may. */
      corsOrigins: z
        .array(z.string().regex(/^[^*?\s]*\*?[^*?\s]*$/, "must be an origin with at most one *"))
        .optional(),
      /** Whether S3 sends `Access-Control-Allow-Credentials`. If omitted, only for direct requests. */
      corsCredentials: z.boolean().optional(),
      /** Whether public ACLs work in every bucket, and not only in those that ask for them. */
      publicAcls: z.boolean().optional(),
      domains: z.array(z.hostname().toLowerCase()).default([]),
      storageClasses: z
        .record(z.string().regex(/^[A-Z][A-Z0-9_]*$/, "must be an upper-case name such as ONEZONE_IA"), z.int().min(1))
        .default({}),
    })
    .prefault({}),
  defaultReplicas: z.int().min(1).default(2),
  /** The initial rule of new clients: how many days replaced and deleted files are kept. */
  keepVersionsDays: z.number().min(0).max(36_500).default(0),
  nodes: z.array(node).min(1),
  /** Peer addresses of members. With it, a blank node never founds a cluster, but asks these members to add it. */
  join: z.array(peerAddress).min(1).optional(),
  raft,
  repair: z
    .strictObject({
      graceMs: z.int().min(0).default(30_000),
      // A round of 30 days.
      scrubIntervalHours: z.number().positive().default(1600),
      maxMiBPerSecond: z.number().positive().default(64),
    })
    .prefault({}),
  limits: z
    .strictObject({
      maxFileBytes: z.int().min(1).default(1_099_511_627_776),
      uploadIdleMs: z.int().min(100).default(30_000),
      uploadExpiryMs: z.int().min(1000).default(86_400_000),
      minFreeBytes: z.int().min(0).default(defaultMinFreeBytes),
    })
    .prefault({}),
});

/** Extracts the valid parts of a file, so that conflicts can be reported even if other settings are invalid. */
const lenientSchema = z.object({
  nodes: z.array(node.nullable().catch(null)).catch([]),
  raft: raft.nullable().catch(null),
  join: z.unknown().optional(),
});

/** Finds settings that are valid individually but conflict with each other. */
function findConflicts(parsed: unknown): readonly z.core.$ZodIssue[] {
  const found: z.core.$ZodIssue[] = [];
  const report = (path: PropertyKey[], message: string) =>
    void found.push({ code: "custom", path, message, input: undefined });
  const { nodes, raft: raftSettings, join } = lenientSchema.safeParse(parsed).data ?? { nodes: [], raft: null };
  if (join === undefined && nodes.length > 0 && nodes.every((each) => each?.role === "storage"))
    report(["nodes"], "needs at least one voter");
  if (raftSettings !== null && raftSettings.electionTimeoutMs < 3 * raftSettings.heartbeatMs)
    report(["raft", "electionTimeoutMs"], "must be at least three times raft.heartbeatMs");
  const seen = new Map<string, string>();
  const checkDuplicate = (path: PropertyKey[], kind: string, value: string): boolean => {
    const earlier = seen.get(`${kind} ${value}`);
    if (earlier === undefined) seen.set(`${kind} ${value}`, formatPath(path));
    else report(path, `${value} is already used by ${earlier}`);
    return earlier !== undefined;
  };
  for (const [index, each] of nodes.entries()) {
    if (each === null) continue;
    const { id, api, peer, s3, dataDir } = each;
    const path = ["nodes", index];
    checkDuplicate([...path, "id"], "id", id);
    // Directories are compared by path, per host. The directory lock detects two paths to the same directory.
    checkDuplicate([...path, "dataDir"], `directory of ${peer.host}`, dataDir);
    for (const [name, port] of Object.entries({ api, peer, s3 })) {
      if (port === undefined || checkDuplicate([...path, name], "address", formatAddress(advertisedAddress(port))))
        continue;
      checkDuplicate([...path, name, "listen"], `port of ${id}`, formatAddress(listenAddress(port)));
    }
  }
  return found;
}

/** Whether Express accepts `text` in its `trust proxy` setting. */
function isProxy(text: string): boolean {
  if (["loopback", "linklocal", "uniquelocal"].includes(text)) return true;
  const [, ip = "", bits = "1"] = /^([^/]+)(?:\/(\d+))?$/.exec(text) ?? [];
  return isIP(ip) !== 0 && Number(bits) >= 1 && Number(bits) <= (isIP(ip) === 4 ? 32 : 128);
}

/** Whether `text` is an origin as browsers send it: scheme, host, a port only if it is not the default, and no path. */
function isOrigin(text: string): boolean {
  return /^https?:/.test(text) ? URL.parse(text)?.origin === text : /^[a-z][a-z0-9+.-]*:\/\/[^/?#\s]+$/.test(text);
}

/**
 * Reads and validates a configuration file. `overrides` replace its settings.
 * @throws {DepositoError} `config-invalid`: the message lists every problem with the path of its setting.
 */
export function loadConfig(
  path: string,
  environment: NodeJS.ProcessEnv,
  overrides?: object,
  onRepeat?: RepeatListener,
): Config {
  const read = readConfig(path, environment, overrides, onRepeat);
  if ("config" in read) return read.config;
  throw new DepositoError("config-invalid", `${path}: ${read.problems.join("; ")}`);
}

/**
 * Like `loadConfig`, but returns the problems as a list.
 * @throws {DepositoError} `config-invalid`: the file cannot be read, or is not JSON.
 */
export function readConfig(
  path: string,
  environment: NodeJS.ProcessEnv,
  overrides?: object,
  onRepeat?: RepeatListener,
): { readonly config: Config } | { readonly problems: readonly string[] } {
  return validateConfig(readJsonFile(path, onRepeat), dirname(resolve(path)), environment, overrides);
}

/** Like `readConfig`, for settings that are not in a file. Relative paths are resolved from `folder`. */
export function validateConfig(
  settings: unknown,
  folder: string,
  environment: NodeJS.ProcessEnv,
  overrides: object = {},
): { readonly config: Config } | { readonly problems: readonly string[] } {
  const parsed = withOverrides(settings, environment, overrides);
  const { data, error } = schema.safeParse(parsed, { error: settingsErrorMap });
  const issues = [...(error?.issues ?? []), ...findConflicts(parsed)];
  if (data === undefined || issues.length > 0)
    return { problems: issues.flatMap((issue) => describeIssue(issue, environment)) };
  const nodes = data.nodes.map((each) => ({ ...each, dataDir: resolve(folder, each.dataDir) }));
  const auditLog = data.auditLog && resolve(folder, data.auditLog);
  const tls = data.tls && { certificate: resolve(folder, data.tls.certificate), key: resolve(folder, data.tls.key) };
  return withKeyFiles({ ...data, nodes, auditLog, tls }, folder);
}

/** Reads the encryption keys that are given as files. */
function withKeyFiles(given: Config, folder: string): ReturnType<typeof validateConfig> {
  const config = { ...given };
  const problems: string[] = [];
  for (const setting of ["encryptionKey", "otherEncryptionKey"] as const) {
    const file = given[`${setting}File`];
    if (file === undefined) continue;
    const path = resolve(folder, file);
    config[`${setting}File`] = path;
    if (given[setting] !== undefined) problems.push(`${setting}File: set either this or ${setting}`);
    // The path is not shown, because it may be the key itself, in the wrong setting.
    else if (!fileExists(path)) problems.push(`${setting}File: must be the path of an existing file`);
    else {
      config[setting] = readTextFile(path).trim();
      if (parseEncryptionKey(config[setting]) === undefined)
        problems.push(`${setting}File: its text ${encryptionKeyRule}`);
    }
  }
  const needsKey = "must have a key: set DEPOSITO_ENCRYPTION_KEY, which deposito encryption generate prints";
  if (config.encryptionKey === undefined && problems.length === 0) {
    if (config.autoEncryption === true)
      problems.push(`autoEncryption, which MINIO_KMS_AUTO_ENCRYPTION also sets: ${needsKey}`);
    if (config.otherEncryptionKey !== undefined)
      problems.push("otherEncryptionKey: must not be the only key: set DEPOSITO_ENCRYPTION_KEY too");
  }
  return problems.length > 0 ? { problems } : { config };
}

/**
 * The warning for a node that lets other machines register clients; undefined if it does not. The advertised address
 * counts too, because a node that listens on loopback may be behind a proxy. Host names other than `localhost` are not
 * resolved, and count as reachable.
 */
function openRegistrationWarning(
  { registration }: Pick<Config, "registration">,
  { api }: Pick<NodeConfig, "api">,
): string | undefined {
  const exposed = [advertisedAddress(api), listenAddress(api)].find(({ host }) => !isLoopback(host));
  if (registration !== "open" || exposed === undefined) return undefined;
  return (
    `registration is open: anyone who can reach ${formatAddress(exposed)} can create a client, and store, publish and ` +
    `lock files. Set "registration": "admin" in the configuration`
  );
}

/** Returns the warnings that a node logs at startup about settings that are valid but probably unintended. */
export function startupWarnings(config: Config, nodeConfig: NodeConfig): readonly string[] {
  return [...wildcardAddressWarnings(nodeConfig), openRegistrationWarning(config, nodeConfig)].filter(
    (text) => text !== undefined,
  );
}

function withOverrides(parsed: unknown, environment: NodeJS.ProcessEnv, overrides: object): unknown {
  if (typeof parsed !== "object" || parsed === null || Array.isArray(parsed)) return parsed;
  const overridden: Record<string, unknown> = { ...parsed, ...overrides };
  for (const [variable, key] of Object.entries(secretVariables)) {
    const value = environment[variable];
    // An empty variable unsets an optional setting.
    if (value !== undefined) overridden[key] = value === "" && key.startsWith("other") ? undefined : value;
  }
  const { openid } = overridden;
  const clientSecret = environment["DEPOSITO_OPENID_CLIENT_SECRET"];
  if (clientSecret && typeof openid === "object" && openid !== null) overridden["openid"] = { ...openid, clientSecret };
  return overridden;
}

function describeIssue(issue: z.core.$ZodIssue, environment: NodeJS.ProcessEnv): readonly string[] {
  if (issue.code === "unrecognized_keys")
    return issue.keys.map((key) => {
      const known = knownKeys().find((each) => each !== key && normalizeKey(each) === normalizeKey(key));
      return `${formatPath([...issue.path, key])}: unknown key${known === undefined ? "" : `; did you mean ${known}?`}`;
    });
  const path = formatPath(issue.path);
  const variable = Object.entries(secretVariables).find(([, key]) => key === path)?.[0];
  const isMissing = issue.message === missingMessage;
  if (isMissing && variable !== undefined)
    return [`${path}: missing; put it in the file, in ${variable}, or in a file for --secrets`];
  // The value in the file may be valid, so the message must name the variable that overrides it.
  const isOverridden = variable !== undefined && environment[variable] !== undefined;
  return [`${path}${isOverridden ? `, which ${variable} sets` : ""}: ${issue.message}`];
}

/** Returns the keys of all settings at any depth, without their paths. */
function knownKeys(): readonly string[] {
  const found: string[] = [];
  JSON.stringify(z.toJSONSchema(schema, { io: "input", unrepresentable: "any" }), (name, value: unknown) => {
    if (name === "properties") found.push(...Object.keys(value as object));
    return value;
  });
  return found;
}

/** Ignores case and separators, so that `grace_ms` and `GraceMS` match `graceMs`. */
function normalizeKey(key: string): string {
  return key.replace(/[\s_-]/g, "").toLowerCase();
}

/** Formats a path like `nodes[0].api.port`. */
function formatPath(path: readonly PropertyKey[]): string {
  const text = path.map((key) => (typeof key === "number" ? `[${key}]` : `.${String(key)}`)).join("");
  return text.replace(/^\./, "") || "(file)";
}
