/** What the shell examples of each release's manual need around them. */

import { execFileSync } from "node:child_process";
import { stripTypeScriptTypes } from "node:module";
import type { Page } from "../../manual/pages.ts";
import { type Release, releases } from "../builds.ts";

type Pages = Readonly<Record<string, Page>>;

/** From 0.6.0 on, a release's commit says that itself. */
export async function pagesOf(release: Release): Promise<Pages> {
  if (release === "0.5.0") return adaptedTo050(await pagesOf("0.6.0"));
  const path = `${releases[release]}:test/manual/pages.ts`;
  const released = execFileSync("git", ["show", path], { cwd: import.meta.dirname, encoding: "utf8" });
  // 0.6.0 waits for the role, which a node gets before it votes. Emptying a disk in between can lose the majority.
  const source = released.replaceAll('.role == "voter"', '.membership == "voter"');
  const url = `data:text/javascript,${encodeURIComponent(stripTypeScriptTypes(source))}`;
  const { pages } = (await import(url)) as { pages: Pages };
  const needsSources = "a build has no sources for npm start";
  return amended(pages, {
    "README.md": {
      cannotRun: { "npm start": needsSources, "C=$(node": needsSources },
      before: { "npm run build": "unset DEPOSITO_ROOT_USER DEPOSITO_ROOT_PASSWORD; export DEPOSITO_SERVER_DIR=" },
    },
  });
}

function amended(pages: Pages, changes: Pages): Pages {
  const merged = Object.entries(changes).map(([file, change]) => {
    const parts = ["placeholders", "before", "after", "cannotRun"] as const;
    const tables = parts.map((part) => [part, { ...pages[file]?.[part], ...change[part] }]);
    return [file, { ...pages[file], ...Object.fromEntries(tables) }];
  });
  return { ...pages, ...Object.fromEntries(merged) };
}

function adaptedTo050(pages: Pages): Pages {
  const cat = "mkdir -p photos; echo miaow > photos/cat.jpg";
  const login = 'export DEPOSITO_CLIENT_ID=admin DEPOSITO_CLIENT_SECRET="$DEPOSITO_ROOT_PASSWORD"';
  const needsClusterFile = "it needs a cluster that runs from a cluster.json";
  return amended(pages, {
    "docs/backup.md": { placeholders: { "deposito backup --config cluster.json --node n2 --out metadata.backup": "" } },
    "docs/command-line.md": {
      placeholders: {
        "deposito login": "deposito login http://127.0.0.1:9001",
        "--replicas 3": "--replicas 1",
        "cat.jpg 2": "cat.jpg 1",
        " 17": ' "$version"',
        "--as-of 2h": '--as-of "$time"',
      },
      before: {
        "deposito login": `${cat}; ${login}`,
        "deposito history": `deposito rule set photos/ --versions 30d; echo dog | deposito put - --name photos/dog.jpg
          version=$(deposito stat photos/cat.jpg --json | jq .version); time=$(node -p 'new Date().toISOString()')
          echo purr | deposito put - --name photos/cat.jpg; deposito rm photos/dog.jpg`,
      },
      cannotRun: { "deposito import": "it needs a directory that MinIO wrote" },
    },
    "docs/from-minio.md": { after: { "mc alias": "", "mc diff": "holds photos/cat.jpg miaow" } },
    "docs/http-api.md": {
      placeholders: { "ID:SECRET": '"admin:$DEPOSITO_ROOT_PASSWORD"', ":4001": ":9001", "Replicas: 3": "Replicas: 1" },
      before: { "curl -u ID:SECRET -T": `${cat}; echo miaow > cat.jpg` },
    },
    "docs/library.md": { cannotRun: { npm: "it installs from a registry" } },
    "docs/nodes.md": {
      cannotRun: { "deposito what-if": "it names other machines", "deposito node remove": "it names another machine" },
    },
    "docs/operations.md": { cannotRun: { "deposito serve": needsClusterFile, cryptsetup: "it formats a disk" } },
    "docs/recovery.md": {
      cannotRun: { "deposito backup --config": needsClusterFile, "deposito restore --config": needsClusterFile },
      after: { "deposito backup": "deposito server /data; holds photos/cat.jpg miaow" },
    },
    "docs/remotes.md": { placeholders: { "deposito restore /tmp/old --from-remote … --backup ID --read-only": "" } },
    "docs/s3.md": {
      placeholders: { "<client id>": "…", "<secret>": "…", "sync . ": "sync photos " },
      before: { export: cat, "mc ilm": 'mc alias set deposito http://127.0.0.1:9000 admin "$DEPOSITO_ROOT_PASSWORD"' },
    },
    "docs/secrets.md": {
      before: { "deposito key add --id": "openssl rand -hex 20 > secret.txt" },
      cannotRun: { "(umask": "it names another machine" },
    },
    "docs/three-machines.md": {
      before: { "deposito login": login },
      after: { "deposito login": "" },
    },
    "docs/users.md": {
      placeholders: { "--add inbox": "--add inbox --password-file password.txt" },
      before: { "deposito user": "echo a long password > password.txt" },
    },
  });
}
