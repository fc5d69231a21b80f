/** The texts of the problems of policies. */

type Bucket = { readonly folder: string };

const en = {
  problems: {
    "public-writes": ({ folder }: Bucket) =>
      `Anyone can upload, replace or delete files in ${folder} without a key, because its bucket policy allows it.`,
  },
  steps: {
    "unpublish-bucket": () => "Its owner can end all public access to it.",
  },
};

const pt: typeof en = {
  problems: {
    "public-writes": ({ folder }) =>
      `Qualquer pessoa pode enviar, substituir ou apagar arquivos em ${folder} sem chave, porque a política do bucket permite.`,
  },
  steps: {
    "unpublish-bucket": () => "O dono pode encerrar todo o acesso público a ele.",
  },
};

export const policyTexts = { en, pt };
