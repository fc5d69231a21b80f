/** Builds the shell commands that set up aws, rclone and mc with a new access key, and then list its files. */

import { shellQuote } from "../../../client/display/shell-quote.ts";
import type { CreatedKey } from "../../../client/index.ts";

export const programs = ["aws", "rclone", "mc"] as const;
export type Program = (typeof programs)[number];

/** Nodes accept any region, but some programs refuse to run without one. */
export const region = "us-east-1";

type Key = Pick<CreatedKey, "keyId" | "secret" | "label" | "folder" | "folders">;

/** Returns lines for a POSIX shell. The last lists the key's first folder. */
export function programSettings(program: Program, key: Key, endpoint: string): string {
  return commandsOf(program, key, endpoint)
    .map((words) => words.map(shellQuote).join(" "))
    .join("\n");
}

function commandsOf(program: Program, key: Key, endpoint: string): readonly (readonly string[])[] {
  const { keyId, secret } = key;
  const [name, path] = [profileName(key.label), s3Path(key.folders?.[0] ?? key.folder)];
  switch (program) {
    case "aws": {
      const profile = ["aws", "--profile", name];
      const settings = {
        aws_access_key_id: keyId,
        aws_secret_access_key: secret,
        endpoint_url: endpoint,
        region,
      };
      return [
        ...Object.entries(settings).map((setting) => [...profile, "configure", "set", ...setting]),
        [...profile, "s3", "ls", `s3://${path}`],
      ];
    }
    case "rclone": {
      const settings = [`endpoint=${endpoint}`, `access_key_id=${keyId}`, `secret_access_key=${secret}`];
      return [
        ["rclone", "config", "create", name, "s3", "provider=Other", ...settings],
        ["rclone", "lsf", `${name}:${path}`],
      ];
    }
    case "mc":
      return [
        ["mc", "alias", "set", name, endpoint, keyId, secret],
        ["mc", "ls", `${name}/${path}`],
      ];
  }
}

/** Includes the key's label, so that setting up a second key does not overwrite the first. */
function profileName(label: string | null): string {
  const words =
    (label ?? "")
      .normalize("NFKD")
      .replaceAll(/\p{Mark}/gu, "")
      .toLowerCase()
      .match(/[a-z0-9]+/g) ?? [];
  return ["deposito", ...words].join("-").slice(0, 40).replace(/-$/, "");
}

/** The programs refuse a bucket such as `My photos`, so they reach such a folder through the bucket of all files. */
function s3Path(folder: string): string {
  return folder === "" || /^(?!all-files\/)[a-z0-9][a-z0-9-]{1,61}[a-z0-9]\//.test(folder)
    ? folder
    : `all-files/${folder}`;
}
