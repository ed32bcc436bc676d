package dev.mesh.protocols.tasks.books;

import dev.mesh.protocols.PeerId;
import dev.mesh.protocols.tasks.messages.Answer;
import dev.mesh.protocols.tasks.messages.Answer.Reason;
import dev.mesh.protocols.tasks.messages.Call;
import dev.mesh.protocols.tasks.state.Lookup;
import java.util.ArrayList;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.function.Supplier;

/** Collects the answers to calls until the host takes them. */
public final class AnswerQueue {
  /** An answer that the host makes on a thread that may block, and then sends to the caller. */
  public record Read(PeerId caller, Supplier<Answer> answer) {}

  private Map<PeerId, List<Answer>> answers = new LinkedHashMap<>();

  private List<Read> reads = new ArrayList<>();

  public Map<PeerId, List<Answer>> takeAnswers() {
    Map<PeerId, List<Answer>> taken = answers;
    answers = new LinkedHashMap<>();
    return taken;
  }

  public List<Read> takeReads() {
    List<Read> taken = reads;
    reads = new ArrayList<>();
    return taken;
  }

  public void send(PeerId caller, Lookup lookup) {
    if (lookup.readsDisk()) {
      reads.add(new Read(caller, lookup.answer()));
    } else {
      send(caller, lookup.answer().get());
    }
  }

  public void send(PeerId caller, Answer answer) {
    answers.computeIfAbsent(caller, any -> new ArrayList<>()).add(answer);
  }

  public void refuse(PeerId caller, Call call, Reason reason, String message) {
    send(caller, new Answer.Refused(call.number(), reason, message));
  }
}
