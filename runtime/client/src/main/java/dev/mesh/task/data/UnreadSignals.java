package dev.mesh.task.data;

import dev.mesh.wire.Wire;
import java.util.AbstractList;
import java.util.List;
import org.apiguardian.api.API;

/**
 * The unread signals of a task. A view keeps them with its list of steps, because a new component
 * would break record patterns, and a new step would surprise the programs that list steps.
 *
 * @param count includes the signals that are not listed
 * @param dropped how many further signals were set aside, and are no longer kept
 */
@API(status = API.Status.INTERNAL)
@Wire.Sparse
public record UnreadSignals(
    @Wire.Name("unread") List<UnreadSignal> listed,
    @Wire.Name("unreadCount") int count,
    @Wire.Name("unreadDropped") long dropped) {
  private static final UnreadSignals NONE = new UnreadSignals(List.of(), 0, 0);

  public UnreadSignals {
    listed = List.copyOf(listed);
  }

  public static UnreadSignals attachedTo(List<?> steps) {
    return steps instanceof Carrier<?> it ? it.unread : NONE;
  }

  /** Returns an equal list that also carries these signals. */
  public <T> List<T> attachTo(List<T> steps) {
    return equals(NONE) ? steps : new Carrier<>(steps, this);
  }

  private static final class Carrier<T> extends AbstractList<T> {
    private final List<T> steps;
    private final UnreadSignals unread;

    Carrier(List<T> steps, UnreadSignals unread) {
      this.steps = steps;
      this.unread = unread;
    }

    @Override
    public T get(int index) {
      return steps.get(index);
    }

    @Override
    public int size() {
      return steps.size();
    }
  }
}
