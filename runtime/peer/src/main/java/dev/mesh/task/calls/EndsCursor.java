package dev.mesh.task.calls;

import dev.mesh.protocols.BinaryReader;
import dev.mesh.protocols.BinaryWriter;
import dev.mesh.protocols.Bytes;
import dev.mesh.protocols.tasks.forms.Form;
import dev.mesh.protocols.tasks.forms.Forms;
import dev.mesh.protocols.tasks.messages.Answer;
import dev.mesh.protocols.tasks.messages.EndPlace;
import java.util.Base64;
import java.util.List;
import java.util.Optional;

/**
 * The place of an export of ended tasks, which callers pass back as text.
 *
 * @param from where the export has begun
 * @param progress how far it has come; empty before its first page
 */
record EndsCursor(Marks from, Optional<Progress> progress) {

  static final EndsCursor FIRST = new EndsCursor(new Marks(List.of(), 0), Optional.empty());

  private static final Form<EndsCursor> FORM = new Forms().of(EndsCursor.class);

  /** The steady time of one ledger. */
  record Mark(long steady) {}

  /**
   * A time in each ledger.
   *
   * @param wall the earliest of these by the wall clock
   */
  record Marks(List<Mark> ledgers, long wall) {

    static Marks of(List<Answer.EndMark> answers) {
      return new Marks(
          answers.stream().map(it -> new Mark(it.steady())).toList(),
          answers.stream().mapToLong(Answer.EndMark::wall).min().orElseThrow());
    }

    /** A restore with another number of ledgers has turned all steady times into wall times. */
    long in(int ledger, int count) {
      return ledgers.size() == count ? ledgers.get(ledger).steady() : wall;
    }
  }

  /** The end of a running export, and the place that it has reached. */
  record Progress(Marks to, int ledger, EndPlace after) {}

  String toText() {
    BinaryWriter out = new BinaryWriter(128);
    FORM.write(this, out);
    return Base64.getUrlEncoder().withoutPadding().encodeToString(out.done().toArray());
  }

  static Optional<EndsCursor> parse(String text) {
    try {
      return Optional.of(
          BinaryReader.readWhole(Bytes.wrap(Base64.getUrlDecoder().decode(text)), FORM::read));
    } catch (IllegalArgumentException | BinaryReader.MalformedException e) {
      return Optional.empty();
    }
  }
}
