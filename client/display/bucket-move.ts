/** Words what stays behind when a bucket's files move, for the command line and the console. */

import {
  type HolderKind,
  holderKinds,
  losingRights,
  type MovedBucket,
  type RightHolders,
} from "../operations/bucket-move.ts";
import { escapeUnprintable } from "./invisible-characters.ts";
import { sizeText } from "./sizes.ts";

/** `deposito mv --json` prints these as they are. */
export type BucketMoveWarning = { readonly folder: string; readonly message: string } & (
  | { readonly warning: "rightsStay"; readonly kind: HolderKind; readonly names: readonly string[] }
  | { readonly warning: "rightsUnchecked"; readonly reason: NonNullable<RightHolders["gap"]> }
  | { readonly warning: "quotaStays"; readonly quotaBytes: number }
  | { readonly warning: "bucketStays" }
);

const maxShownNames = 10;

const english = {
  kinds: { users: "Users", groups: "Groups", keys: "Keys", policies: "Policies" },
  rights: (kind: string, from: string, to: string, names: string) =>
    `${kind} whose rights stay with ${from} and do not reach ${to}: ${names}. Give them the same rights there.`,
  more: (count: string) => ` and ${count} more`,
  hidden: (from: string) =>
    `Rights stay with ${from}. Not all users, groups, keys and policies could be listed: ask an administrator who needs the new name.`,
  tooMany: (from: string) =>
    `Rights stay with ${from}. There are too many users, groups, keys or policies to check them all, so others may lose access too.`,
  quota: (size: string, from: string, to: string) =>
    `The quota of ${size} stays with ${from}, and does not limit ${to}.`,
  bucket: (name: string) =>
    `The old bucket ${name} can remain, empty. Programs that use it will find none of the files, and may go on writing there: give them the new name.`,
};

const portuguese: typeof english = {
  kinds: { users: "Usuários", groups: "Grupos", keys: "Chaves", policies: "Políticas" },
  rights: (kind, from, to, names) =>
    `${kind} cujas permissões ficam com ${from} e não valem para ${to}: ${names}. Dê-lhes as mesmas permissões lá.`,
  more: (count) => ` e mais ${count}`,
  hidden: (from) =>
    `As permissões ficam com ${from}. Não foi possível listar todos os usuários, grupos, chaves e políticas: pergunte a um administrador quem precisa do novo nome.`,
  tooMany: (from) =>
    `As permissões ficam com ${from}. Há usuários, grupos, chaves ou políticas demais para verificar todos, então outros também podem perder o acesso.`,
  quota: (size, from, to) => `A cota de ${size} fica com ${from} e não limita ${to}.`,
  bucket: (name) =>
    `O bucket antigo ${name} pode continuar existindo, vazio. Os programas que o usam não encontrarão os arquivos, e podem continuar gravando nele: informe-lhes o novo nome.`,
};

/** `to` is the new name of the bucket's folder. */
export function bucketMoveWarnings(
  { name, quotaBytes }: MovedBucket,
  to: string,
  holders: RightHolders,
  locale: string,
): readonly BucketMoveWarning[] {
  const texts = locale.startsWith("pt") ? portuguese : english;
  const folder = `${name}/`;
  const warnings: BucketMoveWarning[] = [];
  for (const kind of holderKinds) {
    const names = losingRights(holders[kind], folder, to);
    if (names.length === 0) continue;
    const unshown = names.length - maxShownNames;
    const list =
      names.slice(0, maxShownNames).join(", ") + (unshown > 0 ? texts.more(unshown.toLocaleString(locale)) : "");
    const message = escapeUnprintable(texts.rights(texts.kinds[kind], folder, to, list));
    warnings.push({ warning: "rightsStay", folder, kind, names, message });
  }
  const { gap } = holders;
  if (gap !== undefined)
    warnings.push({ warning: "rightsUnchecked", folder, reason: gap, message: texts[gap](folder) });
  if (quotaBytes !== undefined) {
    const message = escapeUnprintable(texts.quota(sizeText(quotaBytes, locale), folder, to));
    warnings.push({ warning: "quotaStays", folder, quotaBytes, message });
  }
  return [...warnings, { warning: "bucketStays", folder, message: texts.bucket(name) }];
}
