package dev.mesh.protocols.tasks.desk;

import dev.mesh.protocols.tasks.desk.Drafts.Draft;
import dev.mesh.protocols.tasks.history.LedgerBounds;
import dev.mesh.protocols.tasks.ledger.Change;
import dev.mesh.protocols.tasks.ledger.Letter;
import dev.mesh.protocols.tasks.messages.Answer;
import dev.mesh.protocols.tasks.messages.Call;
import dev.mesh.protocols.tasks.queues.Mail;
import dev.mesh.protocols.tasks.state.LedgerState;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.TreeMap;
import java.util.function.Consumer;

/** Carries the ledger's {@link Mail} to the other ledgers, one batch at a time for each. */
final class MailSender {

  /**
   * The way to another ledger.
   *
   * @param confirmed the last letter that it has confirmed to this leader
   */
  private record Route(long confirmed, long sendAt) {}

  private final Desk desk;
  private final Mail mail;
  private final LedgerBounds bounds;
  private final Chores chores;
  private final Map<Integer, Route> routes = new HashMap<>();

  MailSender(Desk desk, LedgerState state, Chores chores) {
    this.desk = desk;
    this.mail = state.mail();
    this.bounds = state.bounds();
    this.chores = chores;
  }

  boolean isIdle() {
    return mail.addressees().isEmpty();
  }

  /** Returns the batches to send now, by ledger. */
  Map<Integer, Letter.Batch> take() {
    Map<Integer, Letter.Batch> batches = new TreeMap<>();
    for (int ledger : mail.addressees()) {
      Route route = routes.getOrDefault(ledger, new Route(0, 0));
      if (route.sendAt() <= desk.now()) {
        Letter.Batch next = mail.unconfirmed(ledger, route.confirmed(), bounds.entryBytes());
        if (!next.letters().isEmpty()) {
          batches.put(ledger, next);
          routes.put(ledger, new Route(route.confirmed(), desk.now() + Desk.MAIL_TIMEOUT_MILLIS));
        }
      }
    }
    return batches;
  }

  void delivered(int ledger, long lastLetter) {
    if (lastLetter > routes.getOrDefault(ledger, new Route(0, 0)).confirmed()) {
      routes.put(ledger, new Route(lastLetter, 0));
      Draft draft = desk.draft();
      draft.entry.add(new Change.Delivered(ledger, lastLetter));
      draft.then(verdict -> {});
    }
  }

  /** Writes the letters of another ledger to the log, and then answers. */
  void receive(Call.Deliver call, Consumer<Answer> reply) {
    List<Letter> letters = call.letters().letters();
    Draft draft = desk.drafts().latest((long) letters.size() * LedgerBounds.TOUCH_BYTES);
    draft.entry.add(new Change.Deliver(call.letters()));
    draft.then(
        verdict -> {
          reply.accept(
              new Answer.Delivered(call.number(), mail.lastReceived(call.letters().from())));
          for (Letter letter : letters) {
            if (letter instanceof Letter.Grant it) {
              chores.granted(it.task());
            }
          }
        });
  }
}
