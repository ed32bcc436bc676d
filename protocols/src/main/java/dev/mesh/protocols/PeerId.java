package dev.mesh.protocols;

import java.util.regex.Pattern;
import org.apiguardian.api.API;

/**
 * The permanent id of a peer. The peer stores it in its data folder at first start and keeps it
 * through restarts and changes of address. Ids have the same order everywhere, so that all peers
 * break ties alike.
 *
 * @param value 1 to 100 characters of {@code [A-Za-z0-9._-]}
 */
@API(status = API.Status.STABLE)
public record PeerId(String value) implements Comparable<PeerId> {
  private static final int MAX_LENGTH = 100;
  private static final Pattern SUFFIX = Pattern.compile("-[0-9a-f]{8}$");

  public PeerId {
    if (!Names.isValid(value, MAX_LENGTH, "._-")) {
      throw new IllegalArgumentException(
          "peer id '" + value + "' is not 1 to 100 letters, digits, '.', '_' or '-'");
    }
  }

  /**
   * Creates the id of a new peer.
   *
   * @param name the name that the operator gave; several peers may share it
   * @param random distinguishes peers of the same name
   */
  public static PeerId of(String name, int random) {
    return new PeerId("%s-%08x".formatted(name, random));
  }

  /** Returns the name that the operator gave: the id without its random digits. */
  public String name() {
    return SUFFIX.matcher(value).replaceFirst("");
  }

  @Override
  public int compareTo(PeerId other) {
    return value.compareTo(other.value);
  }

  @Override
  public String toString() {
    return value;
  }
}
