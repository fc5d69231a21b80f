/** The texts of consequences for moves, copies and files that return from the trash. */

import { counted } from "../counted.ts";

type Facts = { readonly subject: string; readonly count: number };

const en = {
  "files-replaced": ({ subject, count, example }: Facts & { readonly example: string }) =>
    `This replaces ${counted(count, "file")} with other content in ${subject}, such as ${example}. No trash keeps them.`,
  "denial-left": ({ subject, count, to }: Facts & { readonly to: string }) =>
    `A policy denies access to ${subject}, but not to ${to}${count > 1 ? `, and likewise for ${count - 1} more` : ""}. ` +
    "To keep those people out, first give the new name the same Deny.",
  "moved-under-link": ({ subject, count }: Facts) =>
    `The guests of a shared link will see ${subject}${count > 1 ? ` and ${count - 1} more` : ""}.`,
  "undeleted-in-open": ({ example }: Facts & { readonly example: string }) =>
    `Deleted files such as ${example} return to a folder that is public or shared by a link, so others will see them.`,
  "links-ended": ({ subject, count }: Facts) =>
    `${counted(count, "link")} to ${subject} or its subfolders will end for good. Share the new name again.`,
  "deleted-earlier": ({ subject, to }: Facts & { readonly to: string }) =>
    `The rule of ${subject} cannot move along, so a rule deletes its files earlier in ${to}. First set the period there.`,
  "publication-stays": ({ subject, count }: Facts) =>
    `${subject}${count > 1 ? ` and ${count - 1} more stay` : " stays"} published, so whatever is stored there later is ` +
    "public. To avoid that, first make the folder private (unpublish it).",
};

const pt: typeof en = {
  "files-replaced": ({ subject, count, example }) =>
    `Isto substitui ${counted(count, "arquivo")} de outro conteúdo em ${subject}, como ${example}. Nenhuma lixeira os guarda.`,
  "denial-left": ({ subject, count, to }) =>
    `Uma política nega o acesso a ${subject}, mas não a ${to}${count > 1 ? `, e o mesmo vale para mais ${count - 1}` : ""}. ` +
    "Para manter essas pessoas de fora, dê antes o mesmo Deny ao novo nome.",
  "moved-under-link": ({ subject, count }) =>
    `Os convidados de um link compartilhado verão ${subject}${count > 1 ? ` e mais ${count - 1}` : ""}.`,
  "undeleted-in-open": ({ example }) =>
    `Arquivos excluídos, como ${example}, voltam a uma pasta pública ou compartilhada por um link, então outros os verão.`,
  "links-ended": ({ subject, count }) =>
    `Isto revoga ${counted(count, "link")} para ${subject} ou suas subpastas. Compartilhe o novo nome outra vez.`,
  "deleted-earlier": ({ subject, to }) =>
    `A regra de ${subject} não pode acompanhar os arquivos, então uma regra os exclui mais cedo em ${to}. Defina antes o prazo lá.`,
  "publication-stays": ({ subject, count }) =>
    `A publicação de ${subject}${count > 1 ? ` e de mais ${count - 1}` : ""} continua, então o que for guardado lá depois ` +
    "será público. Para evitar isso, torne antes a pasta privada (desfaça a publicação).",
};

export const moveConsequences = { en, pt };
