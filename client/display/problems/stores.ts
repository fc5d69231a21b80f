/** The texts of the problems that remotes and mirrors share, and of the steps that end them. */

import type { RemoteStatusJson } from "../../wire/remote-status.ts";
import { remoteStatusLabels as labels, stateLabel } from "../remote-status.ts";
import type { TextLanguage } from "./types.ts";

/** Has one of the two names. */
type Store = { readonly remote?: string; readonly mirror?: string };
type Remote = { readonly remote: string };
export type InState = Store & { readonly state: RemoteStatusJson["state"]; readonly kind?: string };
type Failing = InState & { readonly error?: string; readonly isRehearsal?: boolean };
type Filling = Store & { readonly percent: number };
type Content = Store & { readonly objects?: number; readonly backups: number };

export const detail = (label: string, text: string | undefined): string =>
  text === undefined ? "" : ` ${label}: ${text}`;
export const stateOf = (language: TextLanguage, { state, kind }: InState): string =>
  stateLabel(labels[language], state, kind === "folder");

const store = ({ remote, mirror }: Store) => (mirror === undefined ? `remote ${remote}` : `mirror ${mirror}`);
const destino = ({ remote, mirror }: Store) => (mirror === undefined ? `remoto ${remote}` : `espelho ${mirror}`);

const en = {
  problems: {
    failing: (values: Failing) =>
      values.isRehearsal
        ? `This server is a rehearsal: it only reads the ${store(values)}, and backs up nothing.`
        : `The ${store(values)} is ${stateOf("en", values)}.${detail("Last error", values.error)}`,
    "shares-disk": (values: Store) =>
      `The ${store(values)} is a folder on a disk that holds the data too. If that disk fails, both are lost.`,
    "shares-machine": (values: Store) =>
      `The ${store(values)} is on the machine that has taken over. If this machine is lost, that copy is lost with it.`,
    filling: (values: Filling) =>
      `The disk of the ${store(values)} is ${values.percent} % full. New files are not backed up there once it is full.`,
    contested: (values: Store) =>
      `A copy or the original of this cluster has used the ${store(values)} too, so the objects and backups that it may need are not deleted.`,
    unknown: (values: Content) =>
      `The ${store(values)} has content that this cluster does not know (${values.objects === undefined ? "" : `objects: ${values.objects.toLocaleString("en")}, `}backups: ${values.backups}). It may hold the only copy of files.`,
  },
  steps: {
    "mount-backup-disk": ({ remote }: Remote) =>
      `Mount its disk, and it catches up. If the folder has moved or lost its marker, run “deposito remote set ${remote} --address PATH” on the server's machine.`,
    "open-backup-folder": () => "Let the server's user read and write the folder.",
    "move-backup-folder": ({ remote }: Remote) =>
      `Add a folder on another disk with “deposito remote add NAME PATH --mirror”, and let it replace ${remote} with “deposito remote promote NAME”.`,
    "replace-standby": ({ remote }: Remote) =>
      `Add a store elsewhere with “deposito remote add NAME ADDRESS --mirror”, and let it replace ${remote} with “deposito remote promote NAME” (“The way back” in docs/how-to/standby.md). If you move its disk to another machine instead, run “deposito remote set ${remote} --address URL”.`,
    "reach-remote": () => "Check that the remote runs, and that the server can reach its address.",
    "renew-remote-key": () =>
      "Check the rights of the remote's access key, or set a new key with “deposito remote set”.",
    "replace-closed-remote": () =>
      'If the remote was added before the encryption key was lost, only that key opens it. Add a new remote in its place ("A lost key" in docs/how-to/encryption.md).',
    "end-rehearsal": () =>
      "When you have checked the files, stop this server and delete its directory. To keep it in place of a lost server, see “Restore from a remote” in docs/how-to/recovery.md.",
    "list-unknown-points": () => "List the unknown recovery points. “deposito export” saves their files.",
    "preview-remote-prune": () => "See what pruning would delete.",
    "take-over-remote": () =>
      "If the other cluster is gone for good, or this server was rolled back, take the store over. Its recovery points may be newer than this server's data, so first export what you need.",
    "leave-archive": () =>
      "Remove the bucket's lifecycle rule that archives objects, and move them back to a class that can be read at once.",
  },
};

const pt: typeof en = {
  problems: {
    failing: (values) =>
      values.isRehearsal
        ? `Este servidor é um ensaio: ele apenas lê o ${destino(values)}, e não faz backup de nada.`
        : `O ${destino(values)} está ${stateOf("pt", values)}.${detail("Último erro", values.error)}`,
    "shares-disk": (values) =>
      `O ${destino(values)} é uma pasta em um disco que também guarda os dados. Se esse disco falhar, ambos se perdem.`,
    "shares-machine": (values) =>
      `O ${destino(values)} está na máquina que assumiu o serviço. Se esta máquina se perder, essa cópia se perde com ela.`,
    filling: (values) =>
      `O disco do ${destino(values)} está ${values.percent} % cheio. Quando encher, os arquivos novos ficam sem backup nele.`,
    contested: (values) =>
      `Uma cópia ou o original deste cluster também usou o ${destino(values)}, então os objetos e backups de que possa precisar não são apagados.`,
    unknown: (values) =>
      `O ${destino(values)} tem conteúdo que este cluster não conhece (${values.objects === undefined ? "" : `objetos: ${values.objects.toLocaleString("pt")}, `}backups: ${values.backups}). Ele pode conter a única cópia de arquivos.`,
  },
  steps: {
    "mount-backup-disk": ({ remote }) =>
      `Monte o disco dele, e ele se atualiza. Se a pasta mudou de lugar ou perdeu o marcador, execute “deposito remote set ${remote} --address CAMINHO” na máquina do servidor.`,
    "open-backup-folder": () => "Permita que o usuário do servidor leia e grave na pasta.",
    "move-backup-folder": ({ remote }) =>
      `Adicione uma pasta em outro disco com “deposito remote add NOME CAMINHO --mirror”, e ponha-a no lugar de ${remote} com “deposito remote promote NOME”.`,
    "replace-standby": ({ remote }) =>
      `Adicione um destino em outro lugar com “deposito remote add NOME ENDEREÇO --mirror”, e ponha-o no lugar de ${remote} com “deposito remote promote NOME” (“The way back” em docs/how-to/standby.md). Se, em vez disso, levar o disco para outra máquina, execute “deposito remote set ${remote} --address URL”.`,
    "reach-remote": () => "Verifique se o remoto está no ar e se o servidor alcança o endereço dele.",
    "renew-remote-key": () =>
      "Verifique os direitos da chave de acesso do remoto, ou defina uma nova com “deposito remote set”.",
    "replace-closed-remote": () =>
      'Se o remoto foi adicionado antes da perda da chave de criptografia, só essa chave o abre. Adicione um novo remoto no lugar dele ("A lost key" em docs/how-to/encryption.md).',
    "end-rehearsal": () =>
      "Depois de conferir os arquivos, pare este servidor e apague seu diretório. Para mantê-lo no lugar de um servidor perdido, veja “Restore from a remote” em docs/how-to/recovery.md.",
    "list-unknown-points": () =>
      "Liste os pontos de recuperação desconhecidos. “deposito export” salva os arquivos deles.",
    "preview-remote-prune": () => "Veja o que a limpeza apagaria.",
    "take-over-remote": () =>
      "Se o outro cluster não existe mais, ou este servidor voltou a um estado anterior, assuma o destino. Os pontos de recuperação dele podem ser mais recentes que os dados deste servidor, então exporte antes o que precisar.",
    "leave-archive": () =>
      "Remova a regra de ciclo de vida do bucket que arquiva objetos, e devolva-os a uma classe de leitura imediata.",
  },
};

function forBothKinds({ problems: { unknown, ...shared }, steps }: typeof en) {
  const coded = ["remote", "mirror"].flatMap((kind) =>
    Object.entries(shared).map(([code, text]) => [`${kind}-${code}`, text] as const),
  );
  const problems = {
    ...Object.fromEntries(coded),
    "remote-unknown-content": unknown,
    "mirror-unknown-backups": unknown,
  };
  return { problems, steps };
}

export const storeTexts = { en: forBothKinds(en), pt: forBothKinds(pt) };
