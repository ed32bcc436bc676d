package dev.mesh.protocols.raft;

import dev.mesh.protocols.PeerId;
import java.util.ArrayList;
import java.util.EnumMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;

/**
 * Collects effects until the next flush. If a timer is set several times, the last setting counts.
 */
final class Outbox {
  private List<Effect> notices = new ArrayList<>();
  private final List<Effect> actions = new ArrayList<>();
  private final Map<Timer, Effect> timers = new EnumMap<>(Timer.class);

  /** Adds a notification to the host; notifications come before all other effects. */
  void tell(Effect notice) {
    notices.add(notice);
  }

  void act(Effect action) {
    actions.add(action);
  }

  void send(PeerId to, Message message) {
    actions.add(new Effect.Send(to, message));
  }

  void setTimer(Timer timer, long afterMillis) {
    timers.put(timer, new Effect.SetTimer(timer, afterMillis));
  }

  void cancelTimer(Timer timer) {
    timers.put(timer, new Effect.CancelTimer(timer));
  }

  List<Effect> drain(Optional<Effect.Persist> write) {
    List<Effect> effects = notices;
    notices = new ArrayList<>();
    if (write.isPresent()) {
      effects.add(write.get());
    }
    if (!timers.isEmpty()) {
      effects.addAll(timers.values());
      timers.clear();
    }
    if (!actions.isEmpty()) {
      effects.addAll(actions);
      actions.clear();
    }
    return effects;
  }
}
