/** Names the author of a version, a deletion or a move, for the command line and the console. */

import type { AuthorJson } from "../wire/author.ts";
import { escapeUnprintable } from "./invisible-characters.ts";

const en = {
  madeBy: "made by",
  deletedBy: "deleted by",
  deletedOrMovedBy: "deleted or moved by",
  types: {
    client: "the client's secret",
    root: "root",
    anonymous: "anonymous",
    key: "key",
    user: "user",
    person: "person",
    link: "a guest of",
  },
  removed: "removed",
  of: "of",
  createdBy: "created by",
  createdWith: "created with",
};

const pt: typeof en = {
  madeBy: "criado por",
  deletedBy: "excluído por",
  deletedOrMovedBy: "excluído ou movido por",
  types: {
    client: "segredo do cliente",
    root: "root",
    anonymous: "anônimo",
    key: "chave",
    user: "usuário",
    person: "pessoa",
    link: "convidado de",
  },
  removed: "não existe mais",
  of: "de",
  createdBy: "criado por",
  createdWith: "criado com o",
};

export function authorLabels(locale: string): typeof en {
  return locale.startsWith("pt") ? pt : en;
}

/**
 * Such as `key scanner of user ana`. A label is not unique, and a person may be able to choose it, so it stands in
 * quotes, after the type and the start of the generated id.
 */
export function authorText({ type, id, label, removed, parent }: AuthorJson, locale: string): string {
  const labels = authorLabels(locale);
  const words = [
    labels.types[type] ?? type,
    label === undefined ? id : `${id?.slice(0, 8)} ${JSON.stringify(label)}`,
    removed === true ? `(${labels.removed})` : undefined,
  ];
  const text = escapeUnprintable(words.filter((word) => word !== undefined).join(" "));
  if (parent === undefined) return text;
  const maker = authorText(parent, locale);
  if (type !== "link") return `${text} ${labels.of} ${maker}`;
  return `${text} (${parent.type === "client" ? labels.createdWith : labels.createdBy} ${maker})`;
}
