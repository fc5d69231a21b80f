/** The texts of the problems of policies. */

type Bucket = { readonly folder: string };
type Policies = { readonly client: string; readonly count: number; readonly policies: readonly string[] };

const namesOf = ({ policies, count }: Policies): string =>
  [...policies, ...(count > policies.length ? ["…"] : [])].join(", ");

const en = {
  problems: {
    "public-writes": ({ folder }: Bucket) =>
      `Anyone can upload, replace or delete files in ${folder} without a key, because its bucket policy allows it.`,
    "policies-translated": (found: Policies) =>
      `These policies of the client ${found.client} are from release 0.5, and can allow more than their documents say: ${namesOf(found)}.`,
  },
  steps: {
    "unpublish-bucket": () => "Its owner can end all public access to it.",
    "store-policies-again": () =>
      "Add the actions that your programs need to each document, or a new Sid, and store it again.",
  },
};

const pt: typeof en = {
  problems: {
    "public-writes": ({ folder }) =>
      `Qualquer pessoa pode enviar, substituir ou apagar arquivos em ${folder} sem chave, porque a política do bucket permite.`,
    "policies-translated": (found) =>
      `Estas políticas do cliente ${found.client} são da versão 0.5, e podem permitir mais do que seus documentos dizem: ${namesOf(found)}.`,
  },
  steps: {
    "unpublish-bucket": () => "O dono pode encerrar todo o acesso público a ele.",
    "store-policies-again": () =>
      "Acrescente a cada documento as ações de que seus programas precisam, ou um novo Sid, e grave-o de novo.",
  },
};

export const policyTexts = { en, pt };
