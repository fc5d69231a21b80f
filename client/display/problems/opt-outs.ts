/** The texts about folders that were taken out of the backup. */

type OptOut = { readonly folder: string; readonly remote?: string };

const en = {
  problems: {
    "backup-opt-out": ({ folder, remote }: OptOut) =>
      `A rule takes ${folder} out of the backup, and no administrator has confirmed that. ` +
      (remote === undefined
        ? "New recovery points have only its locked files."
        : `A restore of its files needs the remote ${remote} too.`),
  },
  steps: {
    "end-opt-out": () => "To back the folder up again, its owner runs deposito rule remove FOLDER remote.",
    "confirm-opt-out": () => "If the folder should stay out, confirm the rule.",
  },
};

const pt: typeof en = {
  problems: {
    "backup-opt-out": ({ folder, remote }) =>
      `Uma regra tira ${folder} do backup, e nenhum administrador confirmou isso. ` +
      (remote === undefined
        ? "Os novos pontos de recuperação só têm os arquivos bloqueados da pasta."
        : `Restaurar os arquivos da pasta exige também o remoto ${remote}.`),
  },
  steps: {
    "end-opt-out": () => "Para incluir a pasta de novo no backup, o dono executa deposito rule remove PASTA remote.",
    "confirm-opt-out": () => "Se a pasta deve ficar de fora, confirme a regra.",
  },
};

export const optOutTexts = { en, pt };
