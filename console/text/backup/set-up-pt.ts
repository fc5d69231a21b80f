/** The Portuguese strings of the dialog that sets up the backup. */

import { count } from "../../format.ts";
import type { setUpBackupEn } from "./set-up-en.ts";

export const setUpBackupPt: typeof setUpBackupEn = {
  title: "Configurar backup",
  detail:
    "Mantém uma cópia extra e criptografada de todos os arquivos em um bucket vazio de outro serviço S3. Uma pasta só fica de fora se as regras dela pedirem.",
  repeatDetail: "Para rever a chave de recuperação, repita o endereço e a chave com que o backup foi configurado.",
  toFolder: "Se preferir o backup em um segundo disco, execute isto na máquina do servidor:",
  toStandby: "Para ter uma reserva, que pode assumir o lugar deste servidor, comece com isto em outra máquina:",
  show: "Mostrar",
  address: "Endereço do bucket",
  accessKey: "Chave de acesso",
  secretKey: "Chave secreta",
  region: "Região",
  history: "Histórico de arquivos excluídos e substituídos",
  noHistory: "Nenhum",
  start: "Testar e iniciar",
  keyTitle: "Guarde a chave de recuperação",
  keyDetail:
    "Guarde longe deste servidor esta chave, o texto abaixo e as chaves que ele cita. A restauração precisa deles.",
  recoveryKey: "Chave de recuperação",
  restoreCommand: "Comando de restauração",
  keepsVersions: "Este bucket guarda versões. Faça-as expirar lá, ou arquivos excluídos continuarão ocupando espaço.",
  uploaded: (files, total) => `${count(files)} de ${count(total)} copiados.`,
  standby: {
    following: (name) => `${name} é uma reserva: essa máquina pode assumir o lugar deste servidor.`,
    "handing-over": (name) => `O servidor está passando o serviço para a reserva ${name}.`,
  },
  backUpNow: "Fazer backup agora",
  backingUp: "Fazendo backup…",
  goesOn: "O backup continua se você fechar esta janela.",
};
