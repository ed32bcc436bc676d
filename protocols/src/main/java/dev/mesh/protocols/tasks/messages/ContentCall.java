package dev.mesh.protocols.tasks.messages;

import dev.mesh.protocols.Bytes;
import dev.mesh.protocols.tasks.data.Headers;
import dev.mesh.protocols.tasks.data.LargeValue;
import dev.mesh.protocols.tasks.forms.Code;
import dev.mesh.protocols.tasks.spec.TaskContent;
import java.util.Optional;

/** A call for what a task gets or gives: signals, replies, its stream, and large values. */
public sealed interface ContentCall extends Call {
  /**
   * Sends a signal to a task, whose handler can wait for it. Sending the same value again has no
   * effect; another value under the same name and id is refused.
   *
   * @param signalId queues the signal behind the others of its name; empty for the first signal
   * @param isBrief whether the answer leaves out the history of an open task; needs level 3
   */
  @Code(10)
  record Signal(
      long number, String id, String name, Optional<String> signalId, Bytes value, boolean isBrief)
      implements ContentCall, SealedChange {
    public Signal(long number, String id, String name, Optional<String> signalId, Bytes value) {
      this(number, id, name, signalId, value, false);
    }
  }

  /**
   * Queues a signal, and first starts its task if no open one has the id. An ended task gives way,
   * unless it has this signal already; a failed one is a conflict. The answer is {@link
   * Answer.Found}. This and the calls up to {@link GetPiece} need level 2.
   *
   * @param signal must have an id
   */
  @Code(37)
  record SignalOrStart(Signal signal, TaskContent content) implements ContentCall, SealedChange {
    @Override
    public long number() {
      return signal.number();
    }
  }

  /**
   * Asks for the handler's reply to a queued signal. The answer is {@link Answer.Value}, or {@link
   * Answer.Found} if the task has ended without a reply or the wait is over. If no reply can come
   * from an open task, the call is refused as {@code GONE}.
   */
  @Code(38)
  record GetReply(long number, String id, String name, String signalId, long waitMillis)
      implements ContentCall, Read {
    @Override
    public Call afterWaiting(long millis) {
      return new GetReply(number, id, name, signalId, Math.max(0, waitMillis - millis));
    }
  }

  /**
   * Asks for the events after a number. The ledger answers when there are any, when the task has
   * ended, or after the wait.
   */
  @Code(39)
  record ReadStream(long number, String id, long after, long waitMillis)
      implements ContentCall, Read {
    @Override
    public Call afterWaiting(long millis) {
      return new ReadStream(number, id, after, Math.max(0, waitMillis - millis));
    }
  }

  /**
   * Stores a piece of a value that the task {@code id} will refer to within ten minutes. The answer
   * is {@link Answer.Taken}.
   *
   * @param kind the kind whose share of the disk the value takes until then, unless that task is
   *     open
   */
  @Code(40)
  record PutPiece(long number, String id, String kind, LargeValue.Piece piece)
      implements ContentCall, Change {}

  /**
   * Asks the ledger of a task for a piece of one of its values. The answer is {@link Answer.Value}.
   */
  @Code(41)
  record GetPiece(long number, LargeValue value, int index) implements ContentCall, Read {}

  /**
   * Asks whether a task refers to a large value. The answer is {@link Answer.Taken}, or a refusal
   * as {@code GONE}. It needs level 3.
   */
  @Code(66)
  record FindValue(long number, String id, LargeValue value) implements ContentCall, Read {}

  /**
   * Works like {@link Signal}, or with {@code start} like {@link SignalOrStart}, and is answered
   * with {@link Answer.Posted}. It needs level 4.
   *
   * @param delivery a token that the tries of one signal without an id share. An exact task queues
   *     such a signal. With empty text, the signal is the first of its name in any task
   * @param headers the sender's, which need an id or a token; none stands for those of {@code
   *     start}
   */
  @Code(85)
  record Post(Signal signal, String delivery, Headers headers, Optional<TaskContent> start)
      implements ContentCall, SealedChange {
    @Override
    public long number() {
      return signal.number();
    }
  }
}
