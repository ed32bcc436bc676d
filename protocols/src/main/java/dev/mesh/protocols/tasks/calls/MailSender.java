package dev.mesh.protocols.tasks.calls;

import dev.mesh.protocols.tasks.books.Books;
import dev.mesh.protocols.tasks.books.Drafts;
import dev.mesh.protocols.tasks.books.Drafts.Draft;
import dev.mesh.protocols.tasks.dispatch.Chores;
import dev.mesh.protocols.tasks.heads.LedgerClock;
import dev.mesh.protocols.tasks.history.LedgerBounds;
import dev.mesh.protocols.tasks.ledger.Change;
import dev.mesh.protocols.tasks.ledger.Letter;
import dev.mesh.protocols.tasks.messages.Answer;
import dev.mesh.protocols.tasks.messages.Call;
import dev.mesh.protocols.tasks.queues.Mail;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.TreeMap;
import java.util.function.Consumer;

/** Carries the ledger's {@link Mail} to the other ledgers, one batch at a time for each. */
public final class MailSender {
  /** The time after which letters without an answer are sent again. */
  public static final long TIMEOUT_MILLIS = 2_000;

  /**
   * The way to another ledger.
   *
   * @param confirmed the last letter that it has confirmed to this leader
   */
  private record Route(long confirmed, long sendAt) {}

  private final LedgerClock clock;
  private final Drafts drafts;
  private final Mail mail;
  private final LedgerBounds bounds;
  private final Chores chores;
  private final Map<Integer, Route> routes = new HashMap<>();

  MailSender(Books books, Chores chores) {
    this.clock = books.clock();
    this.drafts = books.drafts();
    this.mail = books.state().mail();
    this.bounds = books.state().bounds();
    this.chores = chores;
  }

  boolean isIdle() {
    return mail.addressees().isEmpty();
  }

  /** Returns the batches to send now, by ledger. */
  public Map<Integer, Letter.Batch> take() {
    Map<Integer, Letter.Batch> batches = new TreeMap<>();
    for (int ledger : mail.addressees()) {
      Route route = routes.getOrDefault(ledger, new Route(0, 0));
      if (route.sendAt() <= clock.steady()) {
        Letter.Batch next = mail.unconfirmed(ledger, route.confirmed(), bounds.entryBytes());
        if (!next.letters().isEmpty()) {
          batches.put(ledger, next);
          routes.put(ledger, new Route(route.confirmed(), clock.steady() + TIMEOUT_MILLIS));
        }
      }
    }
    return batches;
  }

  public void delivered(int ledger, long lastLetter) {
    if (lastLetter > routes.getOrDefault(ledger, new Route(0, 0)).confirmed()) {
      routes.put(ledger, new Route(lastLetter, 0));
      Draft draft = drafts.latest();
      draft.entry.add(new Change.Delivered(ledger, lastLetter));
      draft.then(verdict -> {});
    }
  }

  /** Writes the letters of another ledger to the log, and then answers. */
  void receive(Call.Deliver call, Consumer<Answer> reply) {
    List<Letter> letters = call.letters().letters();
    Draft draft = drafts.latest((long) letters.size() * LedgerBounds.TOUCH_BYTES);
    draft.entry.add(new Change.Deliver(call.letters()));
    draft.then(verdict -> {
      reply.accept(new Answer.Delivered(call.number(), mail.lastReceived(call.letters().from())));
      for (Letter letter : letters) {
        if (letter instanceof Letter.Grant it) {
          chores.granted(it.task());
        }
      }
    });
  }
}
