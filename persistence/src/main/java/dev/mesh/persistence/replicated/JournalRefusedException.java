package dev.mesh.persistence.replicated;

import dev.mesh.persistence.machine.journal.JournalAnswer;
import dev.mesh.persistence.machine.journal.JournalCommand;
import dev.mesh.protocols.MeshException;
import org.apiguardian.api.API;

/**
 * The group has refused a change, because the writer was fenced or its sequence numbers do not
 * match the stored events, or because the revision of a durable state is not the next one. Trying
 * again does not help: the persistent actor must stop and recover.
 */
@API(status = API.Status.STABLE)
public final class JournalRefusedException extends MeshException {
  private static final long serialVersionUID = 1L;

  JournalRefusedException(String message) {
    super(message);
  }

  static JournalRefusedException of(JournalCommand command, JournalAnswer answer) {
    return new JournalRefusedException(
        ("%s of '%s' was refused as %s at epoch %d and event %d because %s;"
                + " stop the actor and let it recover")
            .formatted(
                command.getClass().getSimpleName(),
                command.persistenceId(),
                answer.status(),
                answer.epoch(),
                answer.highestSeqNr(),
                reason(answer.status())));
  }

  private static String reason(JournalAnswer.Status status) {
    return switch (status) {
      case FENCED -> "another recovery or writer has taken over";
      case CONFLICT -> "other events have the same sequence numbers";
      case GAP -> "an earlier event or part is missing";
      case DAMAGED -> "its persistence id is too long, or it was damaged on its way";
      case DONE -> throw new IllegalArgumentException("DONE is not a refusal");
    };
  }

  @Override
  public boolean outcomeKnown() {
    return true;
  }

  @Override
  public boolean isTemporary() {
    return false;
  }
}
