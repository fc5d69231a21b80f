/** The texts of consequences for files, folders, publications and links. */

import { counted } from "../counted.ts";

type Counted = { readonly subject: string; readonly count: number };

const en = {
  "uploads-public": ({ subject }: Counted) =>
    `${subject} is public, so guests can publish files there, also web pages. A private folder is safer for receiving files.`,
  "publishes-uploads": ({ subject, count }: Counted) =>
    `${subject} receives files through ${counted(count, "link")}. Guests could then publish files there, also web pages.`,
  "uploads-shown": ({ subject, count }: Counted) =>
    `${subject} is shared through ${counted(count, "link")}, whose guests will see every file that arrives there.`,
  "link-shows-uploads": ({ subject, count }: Counted) =>
    `${subject} receives files through ${counted(count, "link")}. Guests of the new link will see every file that arrives there.`,
};

const pt: typeof en = {
  "uploads-public": ({ subject }) =>
    `${subject} é pública, então os convidados podem publicar arquivos ali, inclusive páginas web. Uma pasta privada é mais segura para receber arquivos.`,
  "publishes-uploads": ({ subject, count }) =>
    `${subject} recebe arquivos por ${counted(count, "link")}. Os convidados poderiam então publicar arquivos ali, inclusive páginas web.`,
  "uploads-shown": ({ subject, count }) =>
    `${subject} está compartilhada por ${counted(count, "link")}, cujos convidados verão todo arquivo que chegar ali.`,
  "link-shows-uploads": ({ subject, count }) =>
    `${subject} recebe arquivos por ${counted(count, "link")}. Os convidados do novo link verão todo arquivo que chegar ali.`,
};

export const fileConsequences = { en, pt };
