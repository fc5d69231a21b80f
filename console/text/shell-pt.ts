/** Portuguese UI strings for the frame of the console. Part of `pt.ts`. */

import type { shellEn } from "./shell-en.ts";

export const shellPt: typeof shellEn = {
  nav: {
    label: "Principal",
    files: "Arquivos",
    trash: "Lixeira",
    buckets: "Buckets",
    access: "Acesso",
    activity: "Atividade",
    cluster: "Cluster",
    api: "API",
  },
  provider: {
    signIn: (name) => `Entrar com ${name}`,
    finishing: "Entrando",
    failed: (name) => `Não foi possível entrar com ${name}.`,
    down: (name) => `${name} não está disponível. Tente novamente mais tarde, ou entre com uma senha.`,
    foreign: "Esta entrada não foi iniciada neste navegador, ou já foi usada. Entre novamente.",
  },
  toolbar: {
    upload: "Enviar",
    folder: "Pasta",
    trash: "Arquivos excluídos",
    download: "Baixar como zip",
    downloadFailed: "O download falhou",
  },
  shortcuts: {
    title: "Atalhos",
    groups: { pages: "Ir para", folder: "Em uma pasta", selection: "Selecionar", selected: "Com a seleção" },
    deposit: "Enviar arquivos",
    move: "Navegar pela lista",
    open: "Abrir",
    space: "Espaço",
    select: "Selecionar um arquivo",
    range: "Selecionar um intervalo",
    selectAll: "Selecionar tudo",
    menu: "Mostrar as ações",
    delete: "Excluir selecionados",
    close: "Fechar ou limpar a seleção",
    help: "Atalhos",
  },
};
