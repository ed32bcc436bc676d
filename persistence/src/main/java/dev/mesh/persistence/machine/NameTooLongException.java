package dev.mesh.persistence.machine;

/**
 * A name is too long to be part of a stored key. A command with such a name is readable, so every
 * replica refuses the command and goes on.
 */
public final class NameTooLongException extends IllegalArgumentException {
  private static final long serialVersionUID = 1L;

  /**
   * @param what the kind of name, such as "a namespace"
   */
  public NameTooLongException(String what, int bytes, int maxBytes) {
    super("%s has %s bytes, more than %s".formatted(what, bytes, maxBytes));
  }
}
