package dev.mesh.persistence;

import java.util.function.Function;
import org.apache.pekko.actor.AbstractExtensionId;
import org.apache.pekko.actor.ExtendedActorSystem;
import org.apache.pekko.actor.typed.ActorSystem;
import org.apache.pekko.actor.typed.Extension;
import org.apache.pekko.actor.typed.ExtensionId;

/** Makes the ids of Pekko's extensions. An actor system creates one object for each id. */
public final class Extensions {
  private Extensions() {}

  public static <T extends Extension> ExtensionId<T> typed(Function<ActorSystem<?>, T> create) {
    return new ExtensionId<>() {
      @Override
      public T createExtension(ActorSystem<?> system) {
        return create.apply(system);
      }
    };
  }

  public static <T extends org.apache.pekko.actor.Extension> AbstractExtensionId<T> classic(
      Function<ExtendedActorSystem, T> create) {
    return new AbstractExtensionId<>() {
      @Override
      public T createExtension(ExtendedActorSystem system) {
        return create.apply(system);
      }
    };
  }
}
