/** Brazilian Portuguese UI strings for the trash, time travel and earlier versions. Translates `history-en.ts`. */

import { count } from "../format.ts";
import type { HistoryText } from "./history-en.ts";

const counted = (one: string, many: string) => (number: number) => `${count(number)} ${number === 1 ? one : many}`;
const files = counted("arquivo", "arquivos");
const skipped = counted("arquivo ignorado", "arquivos ignorados");

export const historyPt: HistoryText = {
  versions: {
    from: (time) => `Versão de ${time}`,
    view: (time) => `Ver a versão de ${time}`,
    older: "Mostrar versões mais antigas",
    more: (rows) => `Mostrar mais (faltam ${count(rows)})`,
    noDocument: "Baixe esta versão para abri-la.",
    retention: {
      kept: (period) => `Arquivos excluídos e substituídos são mantidos por ${period}.`,
      keptUpTo: (period) => `Arquivos excluídos e substituídos são mantidos por até ${period}.`,
      varies: "As regras de cada pasta decidem por quanto tempo ela mantém arquivos excluídos e substituídos.",
      answer: (kept) => `Versões anteriores de cada arquivo: ${kept.toLowerCase()}.`,
      none: "Nenhuma regra mantém os arquivos excluídos ou substituídos desta pasta. O que você excluir de agora em diante não vai para a lixeira.",
      some: "Só algumas das pastas daqui mantêm arquivos excluídos e substituídos.",
      all: (period) => `Todas as pastas daqui mantêm arquivos excluídos e substituídos por pelo menos ${period}.`,
      expiry: (period) => `Uma regra exclui os arquivos daqui após ${period}, inclusive os restaurados.`,
      exceptions: "Algumas subpastas têm regra própria.",
      enable: "Manter arquivos excluídos",
      change: "Alterar",
    },
  },
  trash: {
    title: "Lixeira",
    search: "Buscar arquivos excluídos",
    noMatch: "Nada na lixeira corresponde à busca.",
    empty: "Não há arquivos excluídos aqui.",
    truncated: (shown) =>
      `Apenas os primeiros ${count(shown)} arquivos excluídos são exibidos e afetados. Para os demais, abra a lixeira de uma subpasta.`,
    sum: (number, size) => `${files(number)}, ${size}`,
    deleted: "Excluído",
    deletedBy: "Excluído por",
    severalDeleters: "Vários",
    expires: "Expira",
    afterNewer: (newest) => `Após ${count(newest)} ${newest === 1 ? "versão mais nova" : "versões mais novas"}`,
    notBefore: "não antes de",
    atLatest: "no máximo",
    never: "Nunca",
    locked: "bloqueado",
    purge: "Excluir de vez",
    purgeTitle: (number, size) => `Excluir de vez ${files(number)} (${size})?`,
    purgeDetail: "Todas as versões anteriores também são excluídas, exceto as bloqueadas. Não é possível desfazer.",
    done: {
      restore: (done, all) => `${count(done)} de ${count(all)} restaurados`,
      purge: (done, all) => `${count(done)} de ${count(all)} excluídos de vez`,
    },
    noDeletedMatch: "Nenhum arquivo excluído corresponde à busca.",
    replaced: {
      title: "Arquivos substituídos",
      detail:
        "Conteúdo anterior, e arquivos excluídos cujo nome voltou a ser usado. Cada um é restaurado como cópia com a data no nome, e o arquivo atual fica.",
      truncated: (shown) =>
        `Apenas as primeiras ${count(shown)} versões foram lidas. Para as demais, abra a lixeira de uma subpasta.`,
      all: "Selecionar cada arquivo substituído",
      ended: "O que aconteceu",
      how: { replaced: "Substituído", deleted: "Excluído" },
      restore: "Restaurar uma cópia",
      copies: "Cópias restauradas",
      purge: "Excluir estas versões",
      purgeDetail: "Só as versões selecionadas são excluídas, e os arquivos atuais ficam. Não é possível desfazer.",
    },
    skipped: "Arquivos ignorados",
    reasons: {
      taken: "um arquivo mais novo usa este nome. O excluído agora está em Arquivos substituídos",
      gone: "não está mais na lixeira",
      locked: (until) => `uma versão está bloqueada até ${until}`,
      held: "uma versão está sob retenção legal, que precisa ser encerrada antes",
    },
  },
  fromBackup: {
    missing: "Falta algum arquivo?",
    open: "Procurar no backup",
    askAdministrator: "Falta algum arquivo? Se o servidor tem um backup, um administrador pode procurar nele.",
    matches: {
      title: "Só no backup",
      lastPoint: "Último backup",
      searching: "Buscando no backup…",
      none: "Nenhum outro arquivo excluído no backup corresponde à busca.",
      upTo: (name) => `A busca no backup foi até ${name}.`,
      more: "Continuar a busca",
      restore: (name) => `Restaurar ${name}`,
      lost: "Conteúdo perdido",
      mayBeDamaged: "Pode estar danificado neste backup.",
      intact: (time) => `O backup de ${time} o contém sem dano conhecido, talvez com conteúdo mais antigo.`,
      damaged: (points) => `Pontos de recuperação danificados que a busca pulou: ${count(points)}.`,
      unknown: (points) =>
        `Pontos de recuperação que este servidor não conhece, e nos quais não pode buscar: ${count(points)}. “deposito remote points” os lista, e “deposito export” salva os arquivos deles.`,
    },
    source: "Origem",
    history: "Lixeira e versões do S3",
    point: (time) => `Backup de ${time}`,
    noPreview: "Para abrir um arquivo do backup, restaure-o primeiro.",
    notInPoint: "Este backup não tem arquivos nesta pasta. Escolha outro momento em Origem.",
    title: (time) => `Restaurar do backup de ${time}?`,
    detail: "Versões anteriores não são restauradas. Um bucket existente mantém as configurações e permissões de hoje.",
    into: "Em outra pasta (opcional, como restaurados/)",
    keepAdded: "Manter os arquivos adicionados depois",
    nothing: "Nenhum arquivo mudaria.",
    settingsRestored: (bucket, settings) => `Configurações que voltam com ${bucket}: ${settings}.`,
    settingsOmitted: (bucket, settings) => `Configurações de ${bucket} que não voltam: ${settings}.`,
    unguarded: (bucket) => `As negações da política de ${bucket} não cobrem os novos nomes dos arquivos.`,
    size: (size) => `Tamanho a restaurar: ${size}`,
    accept: { destroyed: "Destruir o conteúdo mais novo.", published: "Tornar os arquivos públicos." },
    progress: (done, total, size) => `Concluído: ${count(done)} de ${files(total)} (${size})`,
    stop: "Parar",
    stopped: "Interrompido. Os arquivos já restaurados ficam. Escolha Restaurar para continuar.",
    planned: {
      destroyed: (number) => `O conteúdo mais novo de ${files(number)} será destruído para sempre`,
      published: (number) => `Todos poderão ler ${files(number)}`,
    },
    done: {
      destroyed: (number) => `O conteúdo mais novo de ${files(number)} foi destruído`,
      published: (number) => `Todos podem ler ${files(number)} agora`,
    },
    left: {
      refused: (number) => `${skipped(number)} por causa de uma negação ou de um nome inválido`,
      unconfirmed: (number) => `${skipped(number)} por uma alteração desde a prévia. Restaure de novo para confirmar`,
    },
    doubtful: (number) => `Destes, pode haver dano em ${files(number)} neste backup, e a restauração pode falhar`,
    lost: (number) => `Não é possível restaurar ${files(number)}: o backup não tem o conteúdo, ou nenhuma chave o abre`,
  },
  past: {
    title: "Viagem no tempo",
    asOf: "Como estava em",
    go: "Mostrar",
    ages: { hour: "Há uma hora", day: "Há um dia", week: "Há uma semana" },
    leave: "Voltar ao presente",
    future: "Este momento está no futuro, por isso a pasta é exibida como está agora.",
    gap: (since) =>
      `O histórico não chega tão longe: ele só está completo desde ${since}. Arquivos excluídos antes disso podem faltar aqui.`,
    gapNote: "O histórico está incompleto para esse momento, por isso podem faltar arquivos depois.",
    truncated: (shown) =>
      `Apenas os primeiros ${count(shown)} itens são exibidos. Abra uma subpasta para ver os demais.`,
    empty: "Esta pasta não tinha arquivos naquele momento.",
    noTrace: "O histórico não mostra arquivos daquele momento.",
    comparing: "Comparando com o presente…",
    summary: (changes, hasGap) => {
      if (changes !== "") return `Desde então: ${changes}`;
      return hasGap ? "Nenhuma mudança é conhecida." : "Nada mudou desde então.";
    },
    onlyChanges: "Só as mudanças",
    since: "Desde então",
    changes: {
      added: "Adicionado",
      changed: "Alterado",
      deleted: "Excluído",
      lost: "Conteúdo não mantido",
      unknown: "Estado anterior desconhecido",
    },
    movedFrom: (name) => `Movido de ${name}`,
    nameTaken: "; outro arquivo usa este nome",
    tally: {
      added: counted("adicionado", "adicionados"),
      changed: counted("alterado", "alterados"),
      deleted: counted("excluído", "excluídos"),
      moved: counted("movido", "movidos"),
      lost: counted("não mantido", "não mantidos"),
      unknown: counted("desconhecido", "desconhecidos"),
    },
    restoreAll: "Restaurar tudo",
    restoreSome: (rows) => `Restaurar ${counted("selecionado", "selecionados")(rows)}`,
    restoreTitle: (time) => `Restaurar para ${time}?`,
    restoreDetail: "Os arquivos substituídos ou removidos ficam como versões anteriores, por isso é possível desfazer.",
    nothingToRestore: "Nada aqui pode ser restaurado para esse momento.",
    movedNote:
      "Um arquivo movido é copiado de volta e também fica com o novo nome, a menos que você selecione os dois.",
    planned: {
      reverted: counted("arquivo será restaurado", "arquivos serão restaurados"),
      deleted: counted(
        "arquivo adicionado ou renomeado desde então será removido",
        "arquivos adicionados ou renomeados desde então serão removidos",
      ),
      lost: (number) =>
        `Não é possível restaurar ${files(number)}: o histórico não tem o conteúdo antigo ou não manteria o atual`,
      busy: counted("arquivo será ignorado", "arquivos serão ignorados"),
    },
    done: {
      reverted: counted("arquivo restaurado", "arquivos restaurados"),
      deleted: counted("arquivo removido", "arquivos removidos"),
      lost: (number) => `Não foi possível restaurar ${files(number)}`,
      busy: counted("arquivo ignorado por uma alteração simultânea", "arquivos ignorados por alterações simultâneas"),
    },
    beforeRestore: "Para desfazer, vá ao momento anterior à restauração",
  },
};
