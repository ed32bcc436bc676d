package dev.mesh.cli.node;

import java.util.Optional;

/**
 * The result of one check by the {@link Doctor}.
 *
 * @param remedy what the operator should do; empty if nothing is wrong
 */
public record Check(String subject, String found, Optional<String> remedy) {
  static Check of(String subject, boolean isRight, String found, String remedy) {
    return new Check(subject, found, isRight ? Optional.empty() : Optional.of(remedy));
  }

  public String text() {
    return found + remedy.map(it -> " -> " + it).orElse("");
  }
}
