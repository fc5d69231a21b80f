/** The lint rules for `npm run check`. They also enforce the architecture: which folders may import which. */

import { defineConfig } from "oxlint";

/**
 * The layers of node/, lowest first. A layer may import only from the layers before it; `also` adds further
 * restrictions.
 */
const layers = [
  "base",
  "raft",
  "catalog",
  "storage",
  "backup",
  "peers",
  "remote",
  "encryption",
  "consensus",
  "maintenance",
  "service",
  "s3-format",
  "api",
  "migrations",
] as const;
type Layer = (typeof layers)[number];

const also: Partial<Record<Layer, readonly Restriction[]>> = {
  raft: [
    { regex: "^[^.]", message: "raft is pure: no packages and no node: modules." },
    {
      group: ["**/base/**", "!**/base/ids.ts", "!**/base/invariant.ts"],
      message: "raft imports from base only ids.ts and invariant.ts.",
    },
  ],
  catalog: [
    {
      regex: "^(node:)?(fs|net|http|https|http2|tls|dns|os|child_process|worker_threads|cluster|timers)(/|$)",
      message: "catalog is pure: no disk, network, process or timer.",
    },
  ],
};

/**
 * The HTTP API and S3 both build on the shared code in node/api/. Neither imports the other, and the shared code
 * imports neither.
 */
const protocols = [
  {
    files: ["node/api/*.ts", "node/api/{admission,headers,identity,observability,server,transfer}/**"],
    regex: "^(\\.\\.?/)+(http|s3)/",
    of: "what both protocols share",
  },
  { files: ["node/api/http/**"], regex: "^(\\.\\./)+s3/", of: "the HTTP API" },
  { files: ["node/api/s3/**"], regex: "^(\\.\\./)+http/", of: "S3" },
];

/** The only files of node/ that cli/ may import: the server's module, and helpers that load no node. */
const sharedWithCli = [
  "importer",
  "server/{server,flags,healthcheck}",
  "process/{exit-codes,exit-signals,force-exit}",
  "base/{addresses,encode-secret,errors,ids,json,media-type,version}",
  "config/{config,port-settings,settings-file}",
  "catalog/model/key-names",
  "consensus/membership/member-list",
  "peers/invitations/token",
  "storage/{disk/layout,system/atomic-file,system/folder-marker}",
];

/** What the rest of node/ may not import from the catalog. node/catalog/README.md names the public modules. */
const catalogInternals: readonly Restriction[] = [
  {
    group: ["**/catalog/apply/**", "!**/catalog/apply/{apply,founding,pending-members,prechecks}.ts"],
    message: "The rules of apply/ are private: propose a command, or ask catalog/apply/prechecks.ts.",
  },
  {
    group: [
      "codec/{decode-cache,field-writer,fields,layouts}",
      "events/pause-webhooks",
      "folders/write-folders",
      "journal/{command-rows,journal,legacy-commands,response-rows}",
      "remotes/remote-codec",
      "tables/draft",
    ].map((file) => `**/catalog/${file}.ts`),
    message: "This module is private to the catalog: node/catalog/README.md names the public ones.",
  },
];

const noCli = { regex: "^(\\.\\./)+cli/", message: "In node/, only main.ts imports the command line." };
const noApi = { regex: "^(\\.\\./)+api/", message: "What the importer shares with the S3 API belongs in s3-format/." };
const noImporter = {
  regex: "/(minio-import/|importer\\.ts$)",
  message: "The importer builds on the server, which gets it as an argument.",
};

interface Restriction {
  readonly regex?: string;
  readonly group?: string[];
  readonly message: string;
}

/**
 * Packages that only the listed layers may import. LevelDB is restricted further: test/tidy.test.ts allows it in one
 * file.
 */
const ownedPackages: Readonly<Record<string, readonly Layer[]>> = {
  express: ["api"],
  level: ["storage"],
};

function restrictionsOf(layer: Layer): Restriction[] {
  const above = layers.slice(layers.indexOf(layer) + 1);
  const foreign = Object.entries(ownedPackages).filter(([, owners]) => !owners.includes(layer));
  return [
    {
      // Only these two may import from client/, for the wire types that they share with clients.
      regex: `^(\\.\\./)+(${[...above, ...(layer === "api" || layer === "s3-format" ? [] : ["client"]), "cli", "scripts", "test", "bench"].join("|")})/`,
      message: `${layer} imports only from the layers below it: ${layers.slice(0, layers.indexOf(layer)).join(", ")}.`,
    },
    {
      // api has a server/ folder of its own.
      regex: `^(\\.\\./)+((node|main|importer)\\.ts$|(startup|process|config|minio-import${layer === "api" ? "" : "|server"})/)`,
      message: "The composition root imports the layers, never the other way round.",
    },
    ...foreign.map(([name, owners]) => ({
      regex: `^${name}(/|$)`,
      message: `${name} belongs to ${owners.map((owner) => `node/${owner}/`).join(" and ")}.`,
    })),
    ...catalogInternals,
    ...(also[layer] ?? []),
  ];
}

export default defineConfig({
  plugins: ["typescript", "import", "unicorn", "oxc", "promise", "node"],
  categories: { correctness: "error" },
  ignorePatterns: ["dist", "console/page", "data", "coverage"],
  rules: {
    // A missing await on a sync can lose a deposit.
    "typescript/no-floating-promises": ["error", { ignoreVoid: true }],
    "typescript/no-misused-promises": "error",
    "typescript/await-thenable": "error",
    "typescript/return-await": ["error", "error-handling-correctness-only"],
    "typescript/prefer-promise-reject-errors": ["error", { allowThrowingUnknown: true, allowThrowingAny: true }],
    "typescript/only-throw-error": ["error", { allowThrowingUnknown: true, allowThrowingAny: true }],
    "no-async-promise-executor": "error",
    "typescript/no-meaningless-void-operator": "off", // `void signal.value` subscribes to the signal

    // A default case is fine for strings from outside; test/tidy.test.ts forbids it in a switch on a union's `type`.
    "typescript/switch-exhaustiveness-check": [
      "error",
      { considerDefaultExhaustiveForUnions: true, requireDefaultForNonUnion: false },
    ],
    "typescript/no-explicit-any": "error",
    "typescript/no-non-null-assertion": "error",
    "typescript/ban-ts-comment": "error",
    "typescript/consistent-type-imports": "error",
    "no-empty": "error",
    "no-control-regex": "off", // names and headers are checked for control characters
    eqeqeq: "error",
    "no-var": "error",
    "prefer-const": "error",
    "no-restricted-exports": ["error", { restrictDefaultExports: { direct: true } }],
    "import/no-cycle": ["error", { ignoreTypes: false }],
    "no-unused-vars": ["error", { argsIgnorePattern: "^_", varsIgnorePattern: "^_", caughtErrors: "all" }],
  },
  overrides: [
    // node:test's functions return promises that the runner itself awaits.
    {
      files: ["test/**", "bench/**"],
      rules: {
        "typescript/no-floating-promises": [
          "error",
          {
            ignoreVoid: true,
            allowForKnownSafeCalls: [
              { from: "package", package: "node:test", name: ["test", "it", "describe", "suite", "before", "after"] },
            ],
          },
        ],
        "typescript/no-non-null-assertion": "off",
        "typescript/unbound-method": "off", // tests save a real method while they replace it with a failing one
      },
    },
    { files: ["oxlint.config.ts"], rules: { "no-restricted-exports": "off" } },
    { files: ["node/**"], rules: { "no-console": "error" } },
    // An override replaces the patterns of an earlier one, so those for parts of node/ repeat these.
    {
      files: ["node/**"],
      rules: { "no-restricted-imports": ["error", { patterns: catalogInternals }] as ["error", object] },
    },
    // The console runs in browsers, and the library is the only other code here that does.
    {
      files: ["console/**"],
      rules: {
        "no-restricted-imports": [
          "error",
          {
            patterns: [
              {
                regex: "^(\\.\\./)+(node|cli|scripts|test|bench)/",
                message: "The console imports only from client.",
              },
            ],
          },
        ] as ["error", object],
      },
    },
    // The library runs in browsers and in programs that do not include the server.
    {
      files: ["client/**"],
      rules: {
        "no-restricted-imports": [
          "error",
          {
            patterns: [
              {
                regex: "^(\\.\\./)+(node|cli|console|scripts|test|bench)/",
                message: "The library imports from itself alone.",
              },
            ],
          },
        ] as ["error", object],
      },
    },
    {
      files: ["node/node.ts", "node/{config,process,server,startup}/**"],
      rules: {
        "no-restricted-imports": ["error", { patterns: [noCli, noImporter, ...catalogInternals] }] as ["error", object],
      },
    },
    {
      files: ["node/minio-import/**", "node/importer.ts"],
      rules: {
        "no-restricted-imports": ["error", { patterns: [noCli, noApi, ...catalogInternals] }] as ["error", object],
      },
    },
    {
      files: ["cli/**"],
      rules: {
        "no-restricted-imports": [
          "error",
          {
            patterns: [
              {
                group: ["**/../node/**/*.ts", ...sharedWithCli.map((file) => `!**/node/${file}.ts`)],
                message: "The command line reaches the server through node/server/server.ts.",
              },
            ],
          },
        ] as ["error", object],
      },
    },
    ...layers.map((layer) => ({
      files: [`node/${layer}/**`],
      rules: { "no-restricted-imports": ["error", { patterns: restrictionsOf(layer) }] as ["error", object] },
    })),
    ...protocols.map(({ files, regex, of }) => {
      const patterns = [...restrictionsOf("api"), { regex, message: `${of} knows nothing of the other protocol.` }];
      return { files, rules: { "no-restricted-imports": ["error", { patterns }] as ["error", object] } };
    }),
  ],
});
