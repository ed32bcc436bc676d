package dev.mesh.protocols.tasks.ledger;

import java.util.Comparator;

/**
 * A place in a list of keys: larger states come first, and equal ones by name.
 *
 * @param bytes the size of the key's state; always 0 in a list by name
 */
public record KeyPlace(int bytes, String key) {

  public static final Comparator<KeyPlace> ORDER =
      Comparator.comparingInt(KeyPlace::bytes).reversed().thenComparing(KeyPlace::key);
}
