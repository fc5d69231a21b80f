/** Portuguese UI strings for a folder's settings. Part of `pt.ts`. */

import { bytes, count, counted } from "../format.ts";
import { bucketConfigPt } from "./bucket-config-pt.ts";
import type { RulesText } from "./rules-en.ts";

const copies = (amount: number) => counted(amount, "arquivo ou versão", "arquivos e versões");
const versions = (amount: number) => counted(amount, "versão anterior", "versões anteriores");

export const rulesPt: RulesText = {
  allFiles: "Todos os arquivos",
  settings: "Configurações",
  openSettings: "Abrir configurações",
  settingsOf: (folder) => `Configurações de ${folder}`,
  scope: "Valem para esta pasta e suas subpastas.",
  readOnly:
    "Você entrou com uma chave que tem direitos limitados ou expira, por isso pode ver estas configurações, mas não alterá-las. Para alterá-las, entre como administrador.",
  change: "Alterar",
  apply: "Aplicar",
  publicAccess: "Acesso público",
  ownRules: "Regras próprias",
  reset: "Redefinir",
  resetHelp:
    "Remove estas regras, e a pasta volta a herdá-las. A criptografia, o bloqueio e o acesso público ficam como estão.",
  noRemotes: "O administrador do cluster precisa adicionar um remoto antes",
  lockTopLevel: "Só pode ser definido em um bucket",
  except: (folders) => `Definido à parte em ${folders}`,
  trash: (period) => `As de antes do versionamento do S3 ficam por ${period}`,
  others: (amount) => `mais ${count(amount)}`,
  sources: {
    own: "Definido aqui",
    inherited: (folder) => `Herdado de ${folder}`,
    default: "Padrão",
    versioning: "Padrão com o versionamento do S3",
  },

  config: bucketConfigPt,
  bucket: {
    keys: {
      title: "Chaves do S3",
      help: "Programas feitos para o MinIO podem chamar o objeto a.png de /a.png. Com as chaves do MinIO, os dois nomes levam ao mesmo objeto, e as mesmas políticas valem para eles.",
      s3: "Manter as barras iniciais, como o Amazon S3",
      minio: "Descartar as barras iniciais, como o MinIO",
    },
    uploads: {
      idle: "Descartar se parados por",
      age: "Descartar se iniciados há mais de",
      afterIdle: (period) => `Descartados se parados por ${period}`,
      byRule: "Uma regra de ciclo de vida limita a idade deles.",
      noneNow: "Nenhum envio é descartado agora.",
      atMost: (uploads) =>
        `Descarta até ${counted(uploads, "envio inacabado", "envios inacabados")}. Isto não pode ser desfeito.`,
    },
    quota: {
      title: "Cota",
      help: "O máximo que este bucket pode guardar. Uma cota menor não exclui nada, mas recusa envios que precisam de mais espaço.",
      none: "Nenhuma",
    },
  },

  kinds: {
    keepVersionsDays: {
      title: "Versões anteriores",
      help: "Permitem restaurar um arquivo que foi substituído ou excluído.",
      set: "Manter por",
    },
    deleteAfterDays: {
      title: "Expiração",
      help: "Exclui arquivos antigos automaticamente. A idade de um arquivo conta desde que foi enviado ou movido pela última vez.",
      set: "Excluir arquivos após",
    },
    replicas: {
      title: "Réplicas",
      help: "Quantas cópias de cada arquivo são mantidas, cada uma em um lugar diferente. Mais cópias resistem a mais falhas e ocupam mais espaço.",
      set: "Manter de cada arquivo",
    },
    later: {
      title: "Réplicas depois",
      help: "Muda o número de cópias quando os arquivos envelhecem, em geral para poupar espaço. A idade de um arquivo conta desde que foi enviado ou movido pela última vez.",
      set: "Mudar para",
    },
    remote: {
      title: "Remoto",
      help: "Mantém uma das réplicas de cada arquivo, criptografada, em um serviço S3 fora do cluster.",
      set: "Manter uma réplica em",
    },
    endUploadsAfterDays: {
      title: "Envios inacabados",
      help: "Um programa S3 interrompido pode deixar para trás partes de um envio, que ocupam espaço.",
      set: "Descartá-los após",
    },
    encryption: {
      title: "Criptografia",
      help: "Criptografa os arquivos novos nos discos do cluster. Você os lê como sempre. Nomes, tamanhos e metadados não ficam ocultos.",
      set: "Criptografar arquivos novos",
    },
    lock: {
      title: "Bloqueio",
      help: "Protege os arquivos contra enganos e ransomware (S3 Object Lock). Se um arquivo bloqueado for excluído ou substituído, ele fica como versão anterior até o fim do bloqueio.",
      set: "Bloquear cada arquivo novo por",
    },
  },
  values: {
    deleteAfterDays: { off: "Nunca", on: (period) => `Excluídos após ${period}` },
    endUploadsAfterDays: { off: "Sem limite de idade", on: (period) => `Descartados após ${period}` },
    replicas: (replicas) => counted(replicas, "réplica"),
    onRemote: (replicas, name) => `${replicas === 1 ? "só" : "uma delas"} em ${name}`,
    andBackup: (name) => `e um backup em ${name}`,
    clusterDefault: "O padrão do cluster",
    later: { off: "Sem mudança", on: (replicas, period) => `${counted(replicas, "réplica")} após ${period}` },
    remote: { off: "Nenhum", on: (name) => `Uma réplica em ${name}` },
    encryption: { off: "Desativada", on: "Arquivos novos são criptografados" },
    lock: {
      off: "Desativado",
      onRequest: "A pedido",
      on: (period, mode) => `Arquivos novos por ${period} (${mode === "governance" ? "governança" : "conformidade"})`,
    },
    public: { all: "Público", some: "Público em parte", none: "Privado", hidden: "Não é mostrado a esta chave" },
  },
  fields: {
    replicas: "Número de réplicas",
    after: "após",
    remote: "Nome do remoto",
    amount: "Período",
    unit: "Unidade",
    units: { year: "anos", day: "dias", hour: "horas", minute: "minutos", second: "segundos" },
    mode: "Quem pode encerrar um bloqueio antes do prazo",
    modes: { governance: "Governança: pode ser encerrado", compliance: "Conformidade: ninguém encerra" },
    lockOnRequest: "Bloquear um arquivo só quando um programa S3 pedir",
    invalid: (max) => `Digite um número inteiro de 1 a ${count(max)}, só com algarismos.`,
  },

  checking: "Verificando o que isto faria…",
  ifApplied: "Se você aplicar:",
  consent: "Entendi e quero aplicar",
  effects: {
    none: (files) =>
      files === 0 ? "Nada muda agora: ainda não há arquivos." : `Nada muda agora para ${counted(files, "arquivo")}.`,
    "delete-files": (files, size) => `Exclui agora ${counted(files, "arquivo")} (${bytes(size)}).`,
    "delete-versions": (amount, size) =>
      `Exclui para sempre ${versions(amount)} (${bytes(size)}). Isto não pode ser desfeito.`,
    "shorten-versions": (amount) => `Antecipa a exclusão de ${versions(amount)}.`,
    "abort-uploads": (uploads) =>
      `Descarta ${counted(uploads, "envio inacabado", "envios inacabados")}. Isto não pode ser desfeito.`,
    "earlier-expiry": "A regra de uma pasta acima passa a valer, e exclui arquivos ou envios inacabados mais cedo.",
    recount: (files, toCopy, toFree) =>
      `Muda o número de réplicas de ${counted(files, "arquivo")}: ${bytes(toCopy)} a copiar, ${bytes(toFree)} a liberar.`,
    "stay-plain": (files, versions) =>
      `Sem criptografia (arquivos: ${files}, versões anteriores: ${versions}) até que um administrador criptografe os arquivos existentes, na página Cluster.`,
    "keep-count": (files) =>
      `Mantém o número de réplicas de ${counted(files, "arquivo")}, porque foi escolhido para o arquivo, está bloqueado ou é anterior às regras.`,
    upload: (amount, size) => `Copia ${copies(amount)} (${bytes(size)}) para um remoto.`,
    return: (amount, size) => `Tira ${copies(amount)} (${bytes(size)}) de um remoto.`,
    "only-on-remote": (amount, size) =>
      `Deixa ${copies(amount)} (${bytes(size)}) só no remoto. Se ele perder os dados, não há outra cópia.`,
    "cold-rule": (name) =>
      `Com 1 réplica, um arquivo fica só em ${name} e não pode ser lido enquanto ${name} estiver fora do ar.`,
    locksStay: (files) => `Não põe nem tira o bloqueio do que já está aqui (${counted(files, "arquivo")}).`,
  },
  cautions: {
    expiry: (age, restorable) =>
      `A partir de agora, os arquivos são excluídos sem aviso após ${age}. ${restorable === undefined ? "Esta pasta não mantém versões anteriores, então eles não podem ser restaurados." : `Você pode restaurá-los da lixeira por ${restorable}.`}`,
    "no-history": "A partir de agora, um arquivo substituído ou excluído não pode ser restaurado.",
    encryption:
      "A partir de agora, os arquivos novos são criptografados, e se perdem se o administrador do cluster perder a chave de criptografia. Os arquivos existentes ficam como estão.",
    "no-encryption":
      "A partir de agora, os arquivos novos são gravados sem criptografia. Os arquivos existentes não mudam.",
    "one-replica": "Um arquivo com 1 réplica é perdido se o disco dele falhar.",
    "lock-stays":
      "O bloqueio nunca pode ser desativado, só interrompido para arquivos novos. Ele também ativa o versionamento do S3 para sempre: as versões do S3 contam na sua cota e são mantidas por 100 anos, a menos que você as limite depois.",
    governance:
      "Um arquivo bloqueado não pode ser movido nem excluído. Uma chave com direito de escrita pode encerrar o bloqueio antes, pelo S3.",
    compliance:
      "Até o fim do bloqueio, ninguém pode mover nem excluir um arquivo bloqueado: nem você, nem um administrador.",
  },
};
