package dev.mesh.protocols.tasks.history;

import static dev.mesh.protocols.tasks.history.EntryKind.Author.HANDLER;
import static dev.mesh.protocols.tasks.history.EntryKind.Author.LEDGER;
import static dev.mesh.protocols.tasks.history.EntryKind.Author.SENDER;
import static dev.mesh.protocols.tasks.history.EntryKind.Trait.ABOUT_AN_ENTRY;
import static dev.mesh.protocols.tasks.history.EntryKind.Trait.CALL;
import static dev.mesh.protocols.tasks.history.EntryKind.Trait.EXACT;
import static dev.mesh.protocols.tasks.history.EntryKind.Trait.OF_LAST_RUN;
import static dev.mesh.protocols.tasks.history.EntryKind.Trait.OUTLIVES_RUNS;
import static dev.mesh.protocols.tasks.history.EntryKind.Trait.REPLACING;
import static dev.mesh.protocols.tasks.history.EntryKind.Trait.REPLAYED;
import static dev.mesh.protocols.tasks.history.EntryKind.Trait.REQUEST;
import static dev.mesh.protocols.tasks.history.EntryKind.Trait.SELF_CONTAINED;
import static dev.mesh.protocols.tasks.history.EntryKind.Trait.SHOWN;
import static dev.mesh.protocols.tasks.history.EntryKind.Trait.SHOWN_WHOLE;
import static dev.mesh.protocols.tasks.history.EntryKind.Trait.VALUE;

import dev.mesh.protocols.tasks.data.StreamEvent;
import dev.mesh.protocols.tasks.spec.Attempts;
import java.util.Comparator;
import java.util.EnumSet;
import java.util.List;
import java.util.Set;
import java.util.stream.IntStream;
import java.util.stream.Stream;

/**
 * The kinds of entries in a task's history, each with the rules that apply to it.
 *
 * <p>The name of an entry is the prefix of its kind and a <i>subject</i>, such as {@code failed:}
 * and {@code pay}. The names that users choose have no colon. Stored tasks and workers in other
 * languages depend on these prefixes. {@link EntryNames} has the subjects that have several parts.
 */
public enum EntryKind {
  // ---- what a handler stores

  /** The result of a step. */
  STEP("", HANDLER, VALUE, REPLAYED, SHOWN, SELF_CONTAINED),
  /** {@code failed:X} is the failure of X that the handler has acted on. */
  FAILED("failed:", HANDLER, REPLAYED, SHOWN, ABOUT_AN_ENTRY),
  /**
   * {@code unseen:NAME:N} is the failure of a parallel step, or is empty if an attempt has failed
   * since. The highest N counts.
   */
  UNSEEN("unseen:", HANDLER, REPLAYED),
  /** {@code taken:X} says that the handler has acted on the signal X. */
  TAKEN("taken:", HANDLER, REPLAYED, CALL, ABOUT_AN_ENTRY),
  /** {@code heard:X} takes the signal X for a listener, and says where the handler stood. */
  HEARD("heard:", HANDLER, REPLAYED, CALL, ABOUT_AN_ENTRY),
  /** {@code aside:X} says why the value of the signal X does not fit. No run takes that signal. */
  ASIDE("aside:", HANDLER, SHOWN),
  /** {@code rejected:X} refuses the request X. Like a reply, it lacks the reason. */
  REJECTED("rejected:", HANDLER, REPLAYED, CALL, SHOWN),
  /** {@code first:NAME} has the name of the entry that came first. */
  FIRST("first:", HANDLER, REPLAYED, CALL, SHOWN),
  /** {@code reply:X} says that the handler has replied to the signal X. It lacks the reply. */
  REPLY("reply:", HANDLER, REPLAYED, CALL, SHOWN),
  /** {@code version:NAME} says that the task takes the new way. */
  VERSION("version:", HANDLER, REPLAYED, CALL, SHOWN),
  /** The call at which the handler saw the cancel; {@code cancelled:sticky} has no value. */
  CANCELLED("cancelled:", HANDLER, REPLAYED, CALL, SHOWN),
  /** {@code start:X} is the start of a timer or a child, see {@link Started}. */
  START("start:", HANDLER, REPLAYED, CALL, SHOWN, ABOUT_AN_ENTRY),
  /**
   * {@code announced:X} says that X may have begun. It has the idempotency key, and the words
   * {@code undo} or {@code once}.
   */
  ANNOUNCED("announced:", HANDLER, REPLAYED, ABOUT_AN_ENTRY),
  /** Says that the ending has begun, and why: {@code cancel}, {@code return} or {@code failure}. */
  UNWIND("unwind:", HANDLER, EXACT, REPLAYED, CALL, SHOWN),
  /** {@code unwind:N} is the handler's own call to undo everything so far. */
  UNWIND_CALL("unwind:", HANDLER, REPLAYED, CALL, SHOWN),
  /** {@code undone:X} says that the undo of X has returned. */
  UNDONE("undone:", HANDLER, REPLAYED, SHOWN),
  /** {@code stands:X} says that no run undoes X, whatever its code is. */
  STANDS("stands:", HANDLER, SHOWN),
  /** {@code stop:X} cancels the child or the step X. */
  STOP("stop:", HANDLER, REPLAYED, CALL, SHOWN),
  /** {@code send:X:SIGNAL:N} sends a signal to the child X. Only the request has the value. */
  SEND("send:", HANDLER, REPLAYED, CALL, SHOWN),
  /** The latest published state. */
  STATE("state:", HANDLER, EXACT, REPLACING, SHOWN, SHOWN_WHOLE, OUTLIVES_RUNS),
  /** Says that the handler uses steps, so that a cancel must reach it. */
  BEGUN("begun:", HANDLER, EXACT),
  /** A name that only begins like {@link #STATE}. Workers may store it, and no library does. */
  LIKE_STATE("state:", HANDLER, REPLAYED, SHOWN),
  /** A name that only begins like {@link #BEGUN}. Workers may store it, and no library does. */
  LIKE_BEGUN("begun:", HANDLER, REPLAYED),

  // ---- notes, each with the largest size of its value

  /** Where the handler stands, see {@link WaitNote}. The ledger writes this note, too. */
  NOTE("note:", 40 * 1024, EXACT, OF_LAST_RUN),
  /** The hashes of the types that the handler reads. */
  TYPES("note:types", 2 * 1024, EXACT),
  /** The retries and the time-out of a typed kind, see {@link Attempts#toNote}. */
  POLICY("note:policy", 270, EXACT),
  /** Says that only a decision may fail the task, see {@link FixMark}. */
  FIX("note:fix", 14, EXACT, OUTLIVES_RUNS),
  /** Says that the failure of such a task is a decision. Older workers never send it. */
  DECIDED("note:decided", 0, EXACT, OF_LAST_RUN),
  /** The ledger's own note that the task waits for a fix, see {@link Defects}. */
  DEFECT("note:defect", 20, EXACT, OF_LAST_RUN),
  /** The fencing token of a failed run, a space, and its exception. */
  FAILURE("note:failure", 8 * 1024, EXACT, OF_LAST_RUN),
  /** The checkpoints of the handler's open steps. */
  CHECKPOINTS("note:checkpoints", 32 * 1024, EXACT, OF_LAST_RUN),
  /** The next state of the task's key. An empty value removes the state. */
  NEXT_KEY_STATE("note:key", History.MAX_VALUE_BYTES, EXACT, OF_LAST_RUN),
  /**
   * Says that the next state of the key counts, although the handler has got the cancel. The value
   * is {@code early} if the handler has set that state before. If the handler has not got the
   * cancel, the note says that the clean-up's empty result counts.
   */
  STATE_COUNTS("note:counts", 5, EXACT, OF_LAST_RUN),
  /** The warnings of the handler's library, one in each line. */
  WARNINGS("note:warnings", 4 * 1024, EXACT, SHOWN, SHOWN_WHOLE, OUTLIVES_RUNS),
  /** The class, the causes and the stack of the latest exception, as text. */
  STACK("note:stack", 4 * 1024, EXACT, SHOWN, SHOWN_WHOLE, OF_LAST_RUN),
  /** The fingerprints by which a library tells the calls of one name apart. */
  CALLS("note:calls", 4 * 1024, EXACT),
  /**
   * The latest steps and children that have begun inside {@code uncancellable}. A worker sends one
   * name at a time, see {@link Compensations}.
   */
  UNCANCELLABLE("note:uncancellable", 4 * 1024, EXACT),
  /** Says that steps of the run may still work. */
  WORKING("note:working", 270, EXACT, REQUEST),
  /**
   * Says how many entries the worker has cached. In an award, it stands for these entries, see
   * {@link CachedPart}.
   */
  CACHED("note:cached", 20, EXACT, REQUEST),
  /** Says that no retry can end otherwise than this failed attempt. */
  LAST_ATTEMPT("note:last", 0, EXACT, REQUEST),
  /** Says how the run went for its worker, see {@link TryNote}. */
  TRY("note:try", 1024, EXACT, REQUEST),
  /**
   * Says that nothing of an exact task works any more or is left to undo. The value is empty beside
   * a failure, and {@code cancelled} beside the empty result of a stopped task.
   */
  SETTLED("note:settled", 9, EXACT, REQUEST),
  /**
   * {@code note:late:NAME} has the result of a step inside {@code uncancellable}, for the clean-up
   * of a stopped run. The value is empty if the same report has the entry {@code NAME}.
   */
  LATE_RESULT("note:late:", History.MAX_VALUE_BYTES, REQUEST),
  /** Says that the handler changes only the state of its key, so that its worker takes batches. */
  BATCH("note:batch", 0, EXACT, REQUEST),
  /** {@code note:batch:key:TICKET} has the state that a task of the batch has set. */
  BATCH_STATE("note:batch:key:", History.MAX_VALUE_BYTES, REQUEST),
  /** {@code note:batch:result:TICKET} has the result of a task of the batch. */
  BATCH_RESULT("note:batch:result:", History.MAX_VALUE_BYTES, REQUEST),
  /** Removes the entry {@code failed:VALUE}, and the pauses after it. */
  UNDO("note:undo", 270, EXACT, REQUEST),
  /** {@code note:tag:NAME} sets a tag of the task. Tags have bounds of their own. */
  TAG("note:tag:", History.MAX_VALUE_BYTES, REQUEST),
  /** {@code note:untag:NAME} removes a tag of the task. */
  UNTAG("note:untag:", 0, REQUEST),
  /** Adds a chunk to the task's stream, see {@link EntryNames#chunk}. */
  CHUNK("note:chunk:", StreamEvent.MAX_CHUNK_BYTES, REQUEST),
  /** A note that this build does not know, and refuses from workers. */
  UNKNOWN_NOTE("note:", 0),

  // ---- what a sender stores

  /** A signal, see {@link EntryNames#signal}. */
  SIGNAL("signal:", SENDER, VALUE, SHOWN),
  /** {@code sent:NAME:ID} has a checksum of the signal with this id, see {@link Requests}. */
  SENT("sent:", SENDER, SHOWN),
  /**
   * {@code parked:NAME:N} is a signal that was set aside before a fresh start, see {@link
   * SetAside}.
   */
  PARKED("parked:", SENDER, VALUE),
  /** {@code label:X} has the id, the headers and the reason of the parked signal X. */
  LABEL("label:", SENDER),
  /** The number of the parked signals that have given way to later ones. */
  DROPPED("dropped:", SENDER, EXACT),

  // ---- the outcomes that the ledger stores

  /** {@code sleep:N} says that a sleep is over. */
  SLEEP("sleep:", LEDGER, REPLAYED, SHOWN),
  /** {@code timer:NAME} says that a timer is over. */
  TIMER("timer:", LEDGER, REPLAYED, SHOWN),
  /** {@code retry:NAME:N} says that the pause before the retry of a step is over. */
  RETRY("retry:", LEDGER, REPLAYED, SHOWN),
  /** {@code lost:NAME:N} says that the time for a try that may still work elsewhere is over. */
  LOST("lost:", LEDGER, REPLAYED, SHOWN),
  /** {@code run:N} is the result of a child without a name. */
  RUN("run:", LEDGER, VALUE, REPLAYED, SHOWN),
  /** {@code child:NAME} is the result of a child. */
  CHILD("child:", LEDGER, VALUE, REPLAYED, SHOWN),
  /** {@code after:ID} is the result of a predecessor. */
  AFTER("after:", LEDGER, VALUE, OUTLIVES_RUNS),
  /** {@code shared:X} reaches a handler as the entry X, see {@link SharedValue}. */
  SHARED("shared:", LEDGER, OUTLIVES_RUNS),
  /** {@code ended:X} says why that task has no result. It is empty once that task is retried. */
  ENDED("ended:", LEDGER, SHOWN, ABOUT_AN_ENTRY),
  /** {@code cause:X}, right before {@code ended:X}, is the exception that has ended that child. */
  CAUSE("cause:", LEDGER, ABOUT_AN_ENTRY),
  /** {@code winner:X} has the id of the task that has superseded that child. */
  WINNER("winner:", LEDGER, ABOUT_AN_ENTRY),
  /** {@code unkept:X} says that this task has completed, but that its result is not kept. */
  UNKEPT("unkept:", LEDGER, ABOUT_AN_ENTRY),
  /** {@code unknown:X}, right before {@code ended:X}, says that this child was terminated. */
  UNKNOWN_OUTCOME("unknown:", LEDGER, ABOUT_AN_ENTRY),
  /**
   * {@code refused:X} says that the mesh has not let that child run. Only a task with {@link #FIX}
   * gets the entry. A proxy gets it without a subject.
   */
  REFUSED("refused:", LEDGER, ABOUT_AN_ENTRY),
  /** {@code supplied:X} is an operator's word on X: empty behind its result, or else a failure. */
  SUPPLIED("supplied:", LEDGER, SHOWN, ABOUT_AN_ENTRY),

  // ---- the marks that the ledger stores

  /** The state of the key when the task got it; empty if there was no state. */
  KEY("key:", LEDGER),
  /** The id of the task that this one has replaced. */
  REPLACES("replaces:", LEDGER, SHOWN, SELF_CONTAINED),
  /** The id of the task that this one gives way to. */
  SUPERSEDED("superseded:", LEDGER, SHOWN, SELF_CONTAINED),
  /** The keys of the deadlock that this task must end. */
  DEADLOCK("deadlock:", LEDGER, OF_LAST_RUN),
  /** Says that a clean-up has run its handler to the end, so that its state and result count. */
  OUTRAN("outran:", LEDGER, SHOWN, SHOWN_WHOLE, OF_LAST_RUN),
  /** In the proxy of a child with a key, the id of that child. */
  PROXY_OF("call:", LEDGER, SHOWN, SELF_CONTAINED),
  /** In the proxy of a child with a key, the end of that child. */
  RETURNED("returned:", LEDGER),
  /** In the proxy of a failed child with a key, a step of that child that starts at most once. */
  ONCE("once:", LEDGER),
  /** In the proxy of a failed exact child with a key, what a new child would repeat. */
  REPEATS("repeats:", LEDGER),
  /** A manual retry. The last one counts. */
  RETRIED("retried:", LEDGER),
  /** The id of the parent that has gone on from this task's failure. */
  HANDLED("handled:", LEDGER, SHOWN, SELF_CONTAINED, OUTLIVES_RUNS),
  /** The ids of the first successors that have got an end of this task. */
  SUCCESSORS("successors:", LEDGER, SHOWN, SHOWN_WHOLE),
  /** The task that reports the end of this one to a URL, in its binary form. */
  NOTIFICATION("notification:", LEDGER, OUTLIVES_RUNS),
  /** In a copy, the id of the task that has done the work before this entry. */
  COPY_OF("original:", LEDGER, SHOWN, SHOWN_WHOLE),
  /** The id of the latest copy of this task. */
  COPIED_TO("copy:", LEDGER),
  /** {@code sibling:ID} has the ids under which this task has asked for the predecessor ID. */
  SIBLING("sibling:", LEDGER),
  /** In an ended task, {@code untaken:NAME} counts the signals of that name that have no mark. */
  UNTAKEN("untaken:", LEDGER, SHOWN, OF_LAST_RUN),
  /** In an ended task and in answers, the signals that no handler has taken, see {@link Unread}. */
  UNREAD("unread:", LEDGER, EXACT, SHOWN, SHOWN_WHOLE, OF_LAST_RUN),
  /** {@code cleared:X} says that an operator has dealt with the signal X, which was set aside. */
  CLEARED("cleared:", LEDGER),
  /** {@code early:X} is the entry X of a sender if the task is exact, see {@link EarlySignals}. */
  EARLY("early:", LEDGER),
  /** Counts the signals that wait outside the history, see {@link SignalBacklog}. */
  BACKLOG("backlog:", LEDGER, EXACT, REPLACING, OUTLIVES_RUNS),
  /** Marks where such signals have come, see {@link Arrivals}. Their bound covers these marks. */
  ARRIVAL("arrival:", Author.NOTE),
  /** The number of further fresh starts that keep the whole queue of signals in the history. */
  WHOLE_QUEUE("whole:", LEDGER, EXACT, REPLACING),
  /**
   * The digest and the spec of the task that untaken signals start, see {@link StartingSignals}.
   */
  NEXT_TASK("next:", LEDGER, EXACT, OUTLIVES_RUNS),
  /** The payload of that task. */
  NEXT_PAYLOAD("next:payload", LEDGER, EXACT, OUTLIVES_RUNS),
  /** The id of the stopped task: this one if it is exact, or the one that it cleans up after. */
  CANCEL("cancel:", LEDGER, SHOWN),
  /** The id of the task that cleans up after this one. */
  CLEANUP("cleanup:", LEDGER, SHOWN, SHOWN_WHOLE, OF_LAST_RUN),
  /** Says that an operator has ended the task at once. It names the undos that never run. */
  TERMINATED("terminated:", LEDGER, SHOWN, SHOWN_WHOLE, OF_LAST_RUN),
  /** In a clean-up, says that an exact parent waits for it. */
  AWAITED("awaited:", LEDGER, EXACT),
  /** The id that this task had, before a later task or run took that id. */
  KEPT_FROM("was:", LEDGER, SHOWN, SHOWN_WHOLE, SELF_CONTAINED, OF_LAST_RUN),
  /** Says why the mesh would refuse a retry of a failed task. Only answers have this entry. */
  RETRY_REFUSAL("refusal:", LEDGER, EXACT, SHOWN, SHOWN_WHOLE),
  /** The exception that has ended a failed task, as in {@link #CAUSE}. Only answers have it. */
  ERROR("error:", LEDGER, EXACT, SHOWN, SHOWN_WHOLE),
  /** In a shortened history, the number of the oldest entries that are left out. */
  OMITTED("omitted:", LEDGER, SHOWN),
  /** At level 1, {@code earlier:ID} names a child from before the task was continued. */
  EARLIER("earlier:", LEDGER),
  /** Says that the entries before it are of data format 4. */
  UPGRADED("upgraded:", LEDGER),

  /** Any other name with a colon. */
  UNKNOWN("", LEDGER, SHOWN);

  /** The writer of an entry. Each author has room of its own in a history. */
  public enum Author {
    HANDLER,
    SENDER,
    LEDGER,
    /** Notes replace each other, so they need no room. */
    NOTE
  }

  /** A rule that applies to some kinds. */
  public enum Trait {
    /** The name is the prefix alone. A longer name is of another kind. */
    EXACT,
    /** The entry has a user's value, and every worker reads a reference in its place. */
    VALUE,
    /** Every later run of the handler must come across the entry. */
    REPLAYED,
    /** The entry stands for a call, see {@link EntryKind#isCall}. */
    CALL,
    /** The subject is the name of another entry, and a repair cuts both off together. */
    ABOUT_AN_ENTRY,
    /** The entry takes the place of the one with the same name. */
    REPLACING,
    /** A worker sends the name as a request, and the history gets no such entry. */
    REQUEST,
    /** Users see the entry, see {@link EntryKind#isShown}. */
    SHOWN,
    /** The previews of a history never cut the value, and keep the entry. */
    SHOWN_WHOLE,
    /** No hidden entry belongs to this one, so previews can tell all of it. */
    SELF_CONTAINED,
    /** The entry describes the last run or the end, so a repair drops it wherever it stands. */
    OF_LAST_RUN,
    /** The entry stays when its task continues as new. */
    OUTLIVES_RUNS
  }

  /** The kinds by the first letter of their prefixes, the most specific one first. */
  private static final EntryKind[][] BY_LETTER =
      IntStream.rangeClosed('a', 'z')
          .mapToObj(EntryKind::beginningWith)
          .toArray(EntryKind[][]::new);

  private final String prefix;
  private final Author author;
  private final int maxNoteBytes;

  @SuppressWarnings("ImmutableEnumChecker") // only the constructors change it
  private final Set<Trait> traits = EnumSet.noneOf(Trait.class);

  EntryKind(String prefix, Author author, Trait... traits) {
    this.prefix = prefix;
    this.author = author;
    this.maxNoteBytes = 0;
    this.traits.addAll(List.of(traits));
  }

  /** Declares a note. */
  EntryKind(String prefix, int maxBytes, Trait... traits) {
    this.prefix = prefix;
    this.author = Author.NOTE;
    this.maxNoteBytes = maxBytes;
    this.traits.addAll(List.of(traits));
    this.traits.add(REPLACING);
  }

  private static EntryKind[] beginningWith(int letter) {
    return Stream.of(values())
        .filter(it -> it.prefix.indexOf(letter) == 0)
        .sorted(
            Comparator.<EntryKind, Boolean>comparing(it -> !it.has(EXACT))
                .thenComparingInt(it -> -it.prefix.length()))
        .toArray(EntryKind[]::new);
  }

  // ---- names

  /** Returns the kind of the entry with this name. */
  public static EntryKind of(String name) {
    return of(name, 0);
  }

  private static EntryKind of(String name, int from) {
    if (name.indexOf(':', from) < 0) {
      return STEP;
    }
    char letter = name.charAt(from);
    if (letter >= 'a' && letter <= 'z') {
      for (EntryKind kind : BY_LETTER[letter - 'a']) {
        if (name.startsWith(kind.prefix, from)
            && (!kind.has(EXACT) || name.length() == from + kind.prefix.length())) {
          return kind;
        }
      }
    }
    return UNKNOWN;
  }

  public boolean matches(String name) {
    return name.startsWith(prefix) && of(name) == this;
  }

  /** Returns the name of an entry that has no subject. */
  public String entry() {
    return prefix;
  }

  /** Returns the name of the entry with this subject. */
  public String entry(String subject) {
    return prefix + subject;
  }

  /** Returns what follows the prefix in a name of this kind. */
  public String subjectOf(String name) {
    return name.substring(prefix.length());
  }

  /**
   * Returns the kind of X in a name such as {@code start:X}; {@link #UNKNOWN} if the name is not of
   * this kind.
   */
  public EntryKind kindOfSubject(String name) {
    return name.startsWith(prefix) ? of(name, prefix.length()) : UNKNOWN;
  }

  // ---- rules

  public Author author() {
    return author;
  }

  public boolean has(Trait trait) {
    return traits.contains(trait);
  }

  public boolean isNote() {
    return author == Author.NOTE && this != ARRIVAL;
  }

  /** Returns the largest size of a note's value; 0 for any other kind. */
  public int maxNoteBytes() {
    return maxNoteBytes;
  }

  public boolean isTimer() {
    return this == SLEEP || this == TIMER || isTimerOfStep();
  }

  /** Returns whether a library starts such a timer for a step, without a call of the handler. */
  public boolean isTimerOfStep() {
    return this == RETRY || this == LOST;
  }

  /** Returns whether such an entry begins undos, or ends one. */
  public boolean isOfUndos() {
    return this == UNWIND || this == UNWIND_CALL || this == UNDONE;
  }

  /** Returns whether the entry says that the handler has got or answered a signal. */
  public boolean isReceipt() {
    return this == TAKEN || this == HEARD || this == REPLY || this == REJECTED;
  }

  public boolean isChild() {
    return this == RUN || this == CHILD;
  }

  /** Returns whether a handler may store such an entry with any value. */
  public boolean isStoredByHandler() {
    return author == HANDLER && this != START;
  }

  /** Returns whether the value may be a reference to a large value. States and notes never are. */
  public boolean mayBeLarge() {
    return !has(REPLACING) && this != KEY;
  }

  /** Returns whether the entry shows something that the handler has done, and must do again. */
  public boolean isActOfHandler() {
    return author == HANDLER && has(REPLAYED);
  }

  /**
   * Returns whether an entry stands for a call, so that such entries have the order of the code.
   * The timer of a step is no call.
   */
  public static boolean isCall(String name) {
    return of(name).has(CALL) && !START.kindOfSubject(name).isTimerOfStep();
  }

  /**
   * Returns whether users see an entry among the steps of a task. Of the starts, they see those of
   * retries and of named children.
   */
  static boolean isShown(String name) {
    EntryKind started = START.kindOfSubject(name);
    return of(name).has(SHOWN)
        && started != SLEEP
        && started != TIMER
        && started != RUN
        && started != LOST;
  }
}
