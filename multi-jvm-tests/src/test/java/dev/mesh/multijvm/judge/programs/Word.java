package dev.mesh.multijvm.judge.programs;

import java.util.Locale;
import java.util.Map;
import java.util.concurrent.ConcurrentHashMap;

/** A constant that programs spell in lower case. A seed can switch each word off. */
public interface Word {
  Map<Word, String> SPELLINGS = new ConcurrentHashMap<>();

  String name();

  default String word() {
    return SPELLINGS.computeIfAbsent(this, it -> it.name().toLowerCase(Locale.ROOT));
  }
}
