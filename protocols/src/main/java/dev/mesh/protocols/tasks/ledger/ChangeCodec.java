package dev.mesh.protocols.tasks.ledger;

import dev.mesh.protocols.BinaryReader;
import dev.mesh.protocols.BinaryReader.MalformedException;
import dev.mesh.protocols.BinaryWriter;
import dev.mesh.protocols.UnreadableCommandException;
import dev.mesh.protocols.tasks.forms.Family;
import dev.mesh.protocols.tasks.forms.Form;
import dev.mesh.protocols.tasks.forms.Forms;
import dev.mesh.protocols.tasks.history.Continuation;
import dev.mesh.protocols.tasks.spec.TaskContent;
import dev.mesh.protocols.tasks.spec.TaskSpec;
import dev.mesh.protocols.tasks.spec.WorkerId;
import java.util.ArrayList;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;

/**
 * Writes or reads the changes of one entry. A worker's id is written once, before the first change
 * that uses it; changes refer to the worker by number. Not thread-safe.
 */
final class ChangeCodec {
  private static final int WORKER = 0;
  private static final int SUBMIT = 1;
  private static final int AWARD = 2;
  private static final int SUBMIT_NEW = 22;
  private static final int AWARD_OUT_OF_TURN = 37;

  private static final int NO_WORKER = 0;

  private static final Family<Change> OTHERS =
      new Family<>(
          Change.class,
          forms(),
          code ->
              new UnreadableCommandException(
                  "a change of the ledger has the unknown kind " + code));

  private final Map<WorkerId, Integer> written = new LinkedHashMap<>();
  private final List<WorkerId> read = new ArrayList<>();

  private static Forms forms() {
    Forms forms =
        new Forms()
            .with(TaskContent.class, TaskContent::writeTo, TaskContent::readChecked)
            .with(TaskRecord.class, (it, out) -> out.bytes(it::writeTo), ChangeCodec::readRecord)
            .with(
                Continuation.class,
                (it, out) -> out.bytes(it.toBytes()),
                in -> Continuation.fromBytes(in.bytes()))
            .with(
                Change.Delivered.class,
                (it, out) -> out.u8(it.ledger()).i64(it.lastLetter()),
                in -> new Change.Delivered(in.u8(), in.i64()));
    Family.recordsOf(Change.Nameless.class).forEach(it -> addEmptyName(forms, it));
    return forms;
  }

  private static <T> void addEmptyName(Forms forms, Class<T> type) {
    Form<T> fields = forms.of(type);
    forms.with(
        type,
        (it, out) -> fields.write(it, out.text("")),
        in -> {
          in.text();
          return fields.read(in);
        });
  }

  private static TaskRecord readRecord(BinaryReader in) {
    TaskRecord record = TaskRecord.fromBytes(in.bytes());
    TaskSpec.checkReadable(record.content().spec());
    return record;
  }

  // ---- writing

  void write(Change change, BinaryWriter out) {
    if (change instanceof Change.Submit it) {
      int worker = it.winner().map(winner -> number(winner, out)).orElse(NO_WORKER);
      it.content().writeTo(out.u8(it.isNew() ? SUBMIT_NEW : SUBMIT).text(it.id()).i32(worker));
    } else if (change instanceof Change.Award it) {
      int worker = number(it.winner(), out);
      out.u8(it.isInTurn() ? AWARD : AWARD_OUT_OF_TURN).text(it.id()).i32(worker);
    } else {
      OTHERS.write(change, out);
    }
  }

  private int number(WorkerId worker, BinaryWriter out) {
    if (!written.containsKey(worker)) {
      written.put(worker, written.size() + 1);
      worker.writeTo(out.u8(WORKER));
    }
    return written.get(worker);
  }

  // ---- reading

  Change read(BinaryReader in) {
    int code = in.u8();
    for (; code == WORKER; code = in.u8()) {
      read.add(WorkerId.readFrom(in));
    }
    return switch (code) {
      case SUBMIT, SUBMIT_NEW -> readSubmit(in, code == SUBMIT_NEW);
      case AWARD, AWARD_OUT_OF_TURN -> new Change.Award(in.text(), worker(in.i32()), code == AWARD);
      default -> OTHERS.read(code, in);
    };
  }

  private Change readSubmit(BinaryReader in, boolean isNew) {
    String id = in.text();
    int worker = in.i32();
    Optional<WorkerId> winner =
        worker == NO_WORKER ? Optional.empty() : Optional.of(worker(worker));
    return new Change.Submit(id, TaskContent.readChecked(in), winner, isNew);
  }

  private WorkerId worker(int number) {
    if (number < 1 || number > read.size()) {
      throw new MalformedException("the entry names no worker " + number);
    }
    return read.get(number - 1);
  }
}
