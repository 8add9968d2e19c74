// What needs attention, in German.
import { counted, number } from "../format";
import type { needs as english } from "./en";
import type { Sentences } from "./sentences";

const tasks = (n: number) => counted(n, "Aufgabe", "Aufgaben");
const deadTasks = (n: number) => counted(n, "tote Aufgabe", "tote Aufgaben");
const tasksWait = (n: number) => counted(n, "Aufgabe wartet", "Aufgaben warten");

const sentences: Sentences = {
  allStopped: "Die gesamte Arbeit steht still.",
  center: (age) =>
    `${age ? `Seit ${age} fehlt das Center.` : "Das Center antwortet nicht."} Keine Aufgabe kann starten.`,
  noLeader: (age) =>
    `${age ? `Seit ${age} antwortet kein führendes Center.` : "Kein führendes Center antwortet."} Keine Aufgabe kann starten.`,
  taking: (takes) => (takes ? " Neue werden weiter angenommen." : " Dieser Manager nimmt keine neuen an."),
  draining: (name) => `Manager ${name} wird geleert.`,
  drained: (name) => `Manager ${name} ist geleert.`,
  backupOld: (age) => `Das letzte Backup ist ${age} alt.`,
  refuses: (name) => `Manager ${name} nimmt keine neuen Aufgaben an.`,
  cutOff: (name) => `${name} führt, aber dieser Manager erreicht es nicht.`,
  waitsToLead: (name) => `Manager ${name} speichert erst wieder neue Aufgaben, wenn er seinen Shard führt.`,
  member: {
    down: (name) => `Center ${name} fehlt.`,
    behind: (name) => `Center ${name} ist im Rückstand.`,
    doubtful: (name) => `Center ${name} hat vielleicht Einträge verloren und wählt nicht mit.`,
  },
  tolerates: (n) =>
    n
      ? `${counted(n, "weiteres Center darf", "weitere Center dürfen")} ausfallen.`
      : "Kein weiteres Center darf ausfallen.",
  twoVoters: "Nur zwei Center wählen, also darf keines ausfallen.",
  missingCopies: (now, then) =>
    `Seit der Wiederherstellung haben die Nutzdaten weniger Kopien als beim Backup: ${now} statt ${then}.`,
  missingCenters: (now, then) =>
    `Seit der Wiederherstellung wählen weniger Center als beim Backup: ${now} statt ${then}.`,
  restoreHold: "Zeitpläne und das Löschen alter Ereignisse sind seit der Wiederherstellung angehalten.",
  memoryFilling: "Einem Center geht der Arbeitsspeicher aus. Neue Aufgaben werden vielleicht bald abgelehnt.",
  memoryFull: "Neue Aufgaben werden abgelehnt, bis ein Center wieder Arbeitsspeicher für sie hat.",
  stopped: (queue, age) => `Queue ${queue} steht still: Seit ${age} wurde keine Aufgabe fertig.`,
  slow: (queue, age) => `Queue ${queue} stockt: Seit ${age} wurde keine Aufgabe fertig.`,
  oldestTask: "Ihre älteste Aufgabe:",
  noWorkers: (n) => `Kein Worker ist verbunden, also läuft nichts.${n ? ` ${tasksWait(n)}.` : ""}`,
  failing: (queue, n, failed) => {
    const retrying = n ? [`${tasksWait(n)} auf eine Wiederholung`] : [];
    const reason = failed ? [failed === "all" ? "zuletzt schlug jeder Versuch fehl:" : "der letzte Fehler:"] : [];
    return `${queue}: ${[...retrying, ...reason].join("; ")}${failed ? "" : "."}`;
  },
  dropped: (name, n) =>
    `Manager ${name} hat beim Start ${counted(n, "unfertigen Schreibvorgang", "unfertige Schreibvorgänge")} verworfen.`,
  upgrade: "Das Upgrade ist nicht abgeschlossen.",
  topic: {
    gone: (topic) => `Topic ${topic} hat seine letzte Kopie verloren.`,
    leaderless: (topic) => `Topic ${topic} hat keinen Leader.`,
    sealed: (topic) => `Topic ${topic} ist versiegelt und nimmt keine Ereignisse mehr an.`,
    stalled: (topic, queue) =>
      `Das Abonnement von ${queue} auf ${topic} steht still, obwohl die Queue nichts zu tun hat.`,
    lost: (topic, queue, n) =>
      `Das Abonnement von ${queue} auf ${topic} hat ${counted(n, "Ereignis", "Ereignisse")} verloren.`,
  },
  advice: {
    topic: {
      gone: "Seine Ereignisse sind weg. Entferne es und lege es neu an.",
      leaderless: "Niemand kann darin veröffentlichen oder lesen. Starte die Manager, die seine Kopien haben.",
      sealed: "Was es noch hat, bleibt lesbar. Kopiere das in ein neues Topic, stelle seine Nutzer um und entferne es.",
      stalled:
        "Vielleicht ist das nächste Ereignis größer als max_bytes der Queue: Erhöhe das oder versetze das Abonnement dahinter. Der Grund steht im Log des Leaders des Topics.",
      lost: "Sie wurden verworfen oder beschädigt, bevor es sie erreichte. Erhöhe die Limits des Topics oder starte mehr Worker. Versetzen auf seine Position löscht den Zähler.",
    },
    center: "Starte das Center neu oder prüfe das Netz dorthin. Solange es fehlt, geht keine Aufgabe verloren.",
    ifSeveral: "Gibt es mehrere Center, muss mehr als die Hälfte laufen.",
    majority:
      "Mehr als die Hälfte der Center muss laufen und einander erreichen. Starte sie oder prüfe das Netz. Bis dahin geht keine Aufgabe verloren.",
    standby: "Es ist nur Reserve, die Arbeit hängt nicht von ihm ab.",
    centerDown: "Starte es neu oder prüfe das Netz dorthin.",
    catchingUp: "Es holt von selbst auf. Dauert das an, prüfe seine Platte und sein Log.",
    twoVoters: "Nimm ein drittes dazu: baton center add NAME HOST:PORT",
    missingCopies:
      "Fällt eine Platte aus, gehen Aufgaben verloren. Stelle drei Kopien ein: baton center set --replicas 3",
    missingCenters: "Nimm die übrigen Center dazu: baton center add NAME HOST:PORT",
    restoreHold:
      "Kein Zeitplan erzeugt Aufgaben, und kein Topic löscht Ereignisse. Gib beides frei: baton backup release",
    useAnother: "Nimm einen anderen Manager.",
    checkNetwork: "Der Prozess läuft. Prüfe das Netz zwischen den beiden.",
    waitsToLead: "Nach einer vollen oder langsamen Platte dauert das eine Minute.",
    host: "Prüfe den Rechner und das Netz dorthin. Starte dann seine Dienste mit ihren Datenverzeichnissen neu.",
    unknown:
      "Starte einen Worker, der diese Funktion hat und Aufgaben aus dieser Queue nimmt. Ist der Name falsch, brich die Aufgaben ab.",
    startIt: "Starte ihn mit seinem Datenverzeichnis neu.",
    draining: "Er nimmt keine neuen Aufgaben an, und seine Daten ziehen zu den anderen Managern um.",
    drainWaits: (name) => `Das Leeren kommt gerade nicht voran. „baton manager drain ${name} --wait“ nennt den Grund.`,
    refusesInDrain: (name) =>
      `Er soll geleert werden und kann Aufgaben an keinen anderen Manager weitergeben. Prüfe die anderen Manager, oder führe „baton manager drain ${name} --cancel“ aus.`,
    drained: "Er hat keine Daten mehr. Entferne ihn mit „baton manager remove“.",
    backupOld: "Prüfe den Job, der die Backups erstellt.",
    refuses:
      "Entweder fehlen seinem Shard Kopien (er braucht zwei von drei, ein neuer alle drei), oder seine Platte ist voll oder langsam oder war es in der letzten Minute. Das gilt auch für Ergebnisse. Siehe: baton manager ls",
    unavailable:
      "Ein solcher Shard nimmt keine Aufgaben an, und die darin müssen vielleicht warten. Starte die fehlenden Manager. Ist einer für immer weg und ein anderer unsicher, starte diesen mit --trust-tail neu: Was nur die verlorene Maschine hatte, ist verloren. Sind zwei für immer weg: baton shard recover SHARD",
    degraded:
      "Ein solcher Shard kann stillstehen, wenn noch ein Manager ausfällt. Starte den fehlenden Manager, schaffe Platz auf einer vollen Platte oder warte, bis die Kopien aufgeholt haben.",
    violations: "Eine Zusage ist vielleicht verletzt. Bewahre das Datenverzeichnis des Centers auf und melde es.",
    noWorkers: "Neue Aufgaben werden weiter angenommen. Starte einen Worker, dann laufen sie.",
    passedOver: "Sie bleiben erhalten. Prüfe Typen, Labels und die Limits der Queue.",
    allFail: "Pausiere die Queue, während du die Ursache behebst, damit keine Aufgabe ihre Versuche verbraucht.",
    someFail: "Eine Aufgabe läuft wieder, bis ihre Versuche verbraucht sind. Bleibt die Ursache, behebe sie vorher.",
    dropped:
      "Bestätigte Aufgaben können fehlen. Sieh in dropped/ in seinem Datenverzeichnis nach und lösche dann die Dateien.",
    quarantined: "Lege diese neu an und verwirf sie.",
    held: "Setze diese fort oder markiere sie als erledigt oder tot.",
    offline: "Seine Aufgaben werden anderen Workern angeboten. Starte ihn auf seinem Rechner neu.",
    overloaded: "Entlaste seinen Rechner oder gib ihn frei.",
    paused: "Sie nimmt weiter Aufgaben an. Setze sie fort, damit diese laufen.",
    dead: "Sie bleiben erhalten. Starte sie neu, wenn die Ursache behoben ist, oder verwirf sie.",
    replayed:
      "Hat das Abonnement ihre Ereignisse erneut abgespielt, beende diese Aufgaben: Sie würden das Ergebnis verfälschen. Sonst starte sie neu, wenn die Ursache behoben ist.",
    upgrade: "Die neuesten Funktionen sind noch aus. Wenn du nicht mehr zurück willst: baton center finalize",
  },
  away: (name, age) => `Seit ${age} fehlt Manager ${name}.`,
  host: (name, age, lost) =>
    `${age ? `Seit ${age} ist Host ${name}` : `Host ${name} ist`} nicht erreichbar. Mit ihm fehlen: ${lost.join(", ")}.`,
  waitingFor: (n) => `${tasksWait(n)} auf ihn.`,
  workers: (n) => `${number(n)} Worker`,
  unknown: (type, queue, n) => `Kein Worker kennt die Funktion ${type}. ${tasksWait(n)} in ${queue} auf sie.`,
  inQueue: (types, queue) => `${types} in ${queue}`,
  violations: (n) => `Das Audit fand ${counted(n, "Verstoß", "Verstöße")}.`,
  unavailable: (n) => `${counted(n, "Shard hat", "Shards haben")} keine Mehrheit der Kopien.`,
  degraded: (n) => `Bei ${counted(n, "Shard", "Shards")} fehlt eine Kopie oder ist gestört.`,
  quarantined: (queue, n) => `Bei ${tasks(n)} in ${queue} fehlen die Nutzdaten oder sind beschädigt.`,
  held: (queue, n) => `${tasksWait(n)} in ${queue} auf deine Entscheidung.`,
  dead: (queue, n) => `${deadTasks(n)} in ${queue}:`,
  paused: (queue, n) => `Queue ${queue} ist pausiert. ${tasksWait(n)}.`,
  passedOver: (queue, n) => `${tasksWait(n)} in ${queue}, obwohl ein Agent frei ist.`,
  offline: (name) => `Agent ${name} ist offline.`,
  overloaded: (name) => `Agent ${name} ist überlastet und bekommt keine neuen Aufgaben.`,
};

export const needs: typeof english = {
  title: "Was zu tun ist",
  nothing: "Es ist nichts zu tun.",
  partial: "Nicht alles ließ sich prüfen. Es kann also weitere Probleme geben.",
  runbook: "Runbook",
  look: "Ansehen",
  more: (n) => `Und ${number(n)} weitere.`,
  own: (name) => `Manager ${name}, von dem diese Seite kommt, antwortet nicht.`,
  older: "Das Center ist älter als diese Seite und meldet nicht, was fehlschlägt.",
  advice: {
    older: "Aktualisiere das Center, um Fehler, Raten und frühere Ereignisse zu sehen.",
    own: "Die Aufgaben, die er speichert, warten auf ihn.",
    startOwn: "Starte ihn neu oder prüfe dein Netz.",
    ownWithCopies: "Die anderen Manager vergeben seine Aufgaben, solange deren Shard eine Mehrheit hat.",
    others: "Die anderen haben diese Seite auch:",
  },
  sentences,
};
