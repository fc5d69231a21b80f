/** The command that rebuilds a lost server from a remote, which the operator keeps with the recovery key. */

import { isFolderAddress } from "../base/remote-address.ts";
import type { RemoteJson } from "../wire/remotes.ts";
import { shellQuote } from "./shell-quote.ts";

type Place = Pick<RemoteJson, "address" | "region" | "addressing" | "hasCaCertificate">;

const en = [
  "DIR is an empty data directory of your choice.",
  "Set AWS_ACCESS_KEY_ID and AWS_SECRET_ACCESS_KEY to the access key and secret key of that bucket.",
  "If the old server had DEPOSITO_ENCRYPTION_KEY or MINIO_KMS_SECRET_KEY, set it too.",
  "Add --take-over if the old server is gone for good, or --read-only to rehearse.",
];

const pt = [
  "DIR é um diretório de dados vazio, à sua escolha.",
  "Defina AWS_ACCESS_KEY_ID e AWS_SECRET_ACCESS_KEY com a chave de acesso e a chave secreta desse bucket.",
  "Se o servidor antigo tinha DEPOSITO_ENCRYPTION_KEY ou MINIO_KMS_SECRET_KEY, defina-a também.",
  "Acrescente --take-over se o servidor antigo não existe mais, ou --read-only para ensaiar.",
];

/** What the command needs. These are shell comments, so that they are copied and kept with it. */
export function restoreNotes(locale: string, address = ""): readonly string[] {
  const applies = (note: string) => !(isFolderAddress(address) && note.includes("AWS_"));
  return (locale.startsWith("pt") ? pt : en).filter(applies).map((note) => `# ${note}`);
}

/** It has no `--take-over`, so that somebody who tries it out is stopped while the cluster may be running. */
export function restoreCommand(remote: Place): string {
  return `deposito restore DIR ${sourceFlags(remote)}`;
}

/** The options with which `restore` and `export` reach the remote. */
export function sourceFlags({ address, region, addressing, hasCaCertificate }: Place): string {
  const command = `--from-remote ${shellQuote(address)}`;
  if (isFolderAddress(address)) return command;
  return [
    `${command} --region ${shellQuote(region)}`,
    ...(addressing === undefined ? [] : [`--addressing ${addressing}`]),
    ...(hasCaCertificate ? ["--store-ca ca.pem"] : []),
  ].join(" ");
}
