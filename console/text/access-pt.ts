import { bytes, count } from "../format.ts";
import type { AccessText } from "./access-en.ts";

export const accessPt: AccessText = {
  whatIf: {
    title: "E se nós forem desligados?",
    choose: "Escolha-os, e veja que arquivos ficariam fora de alcance.",
    noMajority: "Não restaria maioria dos votantes: nada poderia ser depositado ou lido até um deles voltar.",
    unreachable: (files) =>
      `${files === 1 ? "1 arquivo ficaria" : `${count(files)} arquivos ficariam`} fora de alcance, e se perderia se nenhum destes nós voltasse.`,
    atRisk: (files) => `${files === 1 ? "1 arquivo ficaria" : `${count(files)} arquivos ficariam`} com uma só réplica.`,
    noImpact: "Todo arquivo poderia ser lido, e nenhum ficaria em risco.",
    folder: "Pasta",
    unreachableColumn: "Fora de alcance",
    atRiskColumn: "Em risco",
  },

  title: "Chaves",
  help: "Uma chave vale como seu id e seu segredo em qualquer programa, também nos de S3, e pode menos. Dê uma a cada aparelho.",
  limited: "Você entrou com esta chave. Ela não cria outras.",
  none: "Ainda não há chaves.",
  name: "Chave",
  can: "Pode",
  rights: {
    read: "ler",
    add: "ler, e acrescentar arquivos",
    write: "ler, mudar e remover",
  },
  folder: "Pasta",
  allFiles: "todos os arquivos",
  expires: "Termina",
  never: "nunca",
  lastUsed: "Último uso",
  unused: "ainda não",

  create: "Nova chave",
  createDetail: "O segredo aparece uma só vez, em seguida.",
  label: "Seu nome para ela",
  folderHelp: "Como fotos/. Deixe vazio para todos os arquivos.",
  expiryOptions: { "": "Nunca", 1: "Em um dia", 7: "Em uma semana", 30: "Em 30 dias", 365: "Em um ano" },
  created: "A nova chave",
  createdHelp: "Esta é a única vez que o segredo aparece.",
  keyId: "Id, ou chave de acesso",
  secret: "Segredo",
  secretSaved: "Já guardei",

  remove: "Remover",
  removeKey: (name) => `Remover a chave ${name}?`,
  removeKeyDetail: "Ela não abre mais nada. O que ela tem em andamento é interrompido, e seus links terminam.",

  clients: "Clientes",
  client: "Cliente",
  files: "Arquivos",
  size: "Tamanho",
  state: "Estado",
  states: { active: "ativo", disabled: "desativado" },
  disable: "Desativar",
  enable: "Deixar entrar de novo",
  removeClient: (name) => `Remover o cliente ${name}?`,
  removeClientDetail: (files, size) =>
    `${files === 1 ? "Seu arquivo" : `Todos os seus ${count(files)} arquivos`}, ${bytes(size)}, e suas chaves são removidos para sempre.`,
  removing: (left) => `restam ${count(left)} arquivos`,
};
