/** Decides whether a command that the image has started as root gives up root before it runs. */

import { isImageRoot } from "./users.ts";

const startsAsRoot: ReadonlySet<string | undefined> = new Set([
  // These open a node's folder, and become its owner later.
  "serve",
  "server",
  "lend",
  "backup",
  "restore",
  "take-over",
  "salvage",
  // These remove what only root may: `import` does with `--remove-minio`.
  "reset",
  "import",
  // This reads directories of any owner, and changes none.
  "export",
  // This reads files that were mounted for MinIO's image.
  "mc",
]);

/**
 * Gives up root, unless the command needs it. Health checks run this every few seconds, so it loads only what it uses.
 * @throws {DepositoError} `config-invalid`
 */
export async function dropRootUnlessNeeded(command: string | undefined): Promise<void> {
  if (!isImageRoot() || startsAsRoot.has(command)) return;
  const { becomeClientUser, becomeUser } = await import("./become-user.ts");
  // A health check needs no secret.
  becomeClientUser(command === "healthcheck" ? becomeUser : (await import("./keep-secrets.ts")).becomeUserWithSecrets);
}
