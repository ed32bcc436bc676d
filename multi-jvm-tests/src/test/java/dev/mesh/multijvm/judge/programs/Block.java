package dev.mesh.multijvm.judge.programs;

import java.util.List;

/** The lists of nodes inside a node. */
public enum Block implements Word {
  /** A listener's own code. The listener is open during its {@link #BODY}. */
  WITH,
  BODY,
  /** The second branch. */
  BESIDE,
  /** The calls of {@code first} and {@code all}. */
  OF,
  /** Runs between the start of a call and its wait, or between a request and its reply. */
  MEANWHILE,
  CATCH,
  FINALLY,
  UNDO;

  static List<Block> of(Call call) {
    return switch (call) {
      case PROGRAM, UNCANCELLABLE, CONTINUE_AS_NEW, VERSION, LOOP, TENANT -> List.of(BODY);
      case STEP -> List.of(MEANWHILE, UNDO);
      case CHILD -> List.of(BODY, MEANWHILE, UNDO);
      case TIMER, VOTE, REQUEST -> List.of(MEANWHILE);
      case FIRST, ALL -> List.of(OF);
      case LISTEN -> List.of(WITH, BODY);
      case BRANCHES -> List.of(BODY, BESIDE);
      case TRY -> List.of(BODY, CATCH, FINALLY);
      default -> List.of();
    };
  }

  boolean isOptional() {
    return this != BODY && this != BESIDE && this != OF;
  }
}
