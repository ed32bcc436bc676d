package dev.mesh.protocols.placement;

import java.util.Locale;
import java.util.Optional;
import java.util.regex.Matcher;
import java.util.regex.Pattern;

/**
 * A capability that a task asks for, written as {@code NAME[:required|:preferred][:WEIGHT]}. {@link
 * CapabilityMatch} has the rules.
 *
 * @param weight the importance among the task's capabilities, 1 to 100; 1 if no weight is given
 */
public record WantedCapability(String name, Level level, int weight) {
  private static final Pattern FORM =
      Pattern.compile("([A-Za-z0-9._-]{1,100})(?::(required|preferred))?(?::(100|[1-9][0-9]?))?");

  /** The effect of a missing capability on a peer. */
  public enum Level {
    /** The peer cannot run the task. */
    REQUIRED,
    /** The peer can run the task if it has enough of the other capabilities. */
    NORMAL,
    /** The peer only gets a lower score. */
    PREFERRED
  }

  /** Reads a capability; empty if the text has another form. */
  public static Optional<WantedCapability> parse(String text) {
    Matcher parts = FORM.matcher(text);
    if (!parts.matches()) {
      return Optional.empty();
    }
    Level level =
        parts.group(2) == null
            ? Level.NORMAL
            : Level.valueOf(parts.group(2).toUpperCase(Locale.ROOT));
    int weight = parts.group(3) == null ? 1 : Integer.parseInt(parts.group(3));
    return Optional.of(new WantedCapability(parts.group(1), level, weight));
  }
}
