/** Brazilian Portuguese UI strings for groups of users. Translates `groups-en.ts`. */

import type { groupsEn } from "./groups-en.ts";

export const groupsPt: typeof groupsEn = {
  title: "Grupos",
  help: "Os membros de um grupo recebem as pastas e as políticas dele, além dos próprios direitos.",
  none: "Ainda não há grupos.",
  add: "Adicionar grupo",
  members: "Membros",
  edit: "Editar",
  editGroup: (name) => `Editar o grupo ${name}`,
  disabled: "Desativado: os membros ficam sem nenhum direito, nem mesmo os próprios",
  remove: (name) => `Remover o grupo ${name}?`,
  removeDetail: "Só é possível remover um grupo sem membros. As políticas dele ficam.",
  memberOf: (names) => `Grupos: ${names}`,
};
