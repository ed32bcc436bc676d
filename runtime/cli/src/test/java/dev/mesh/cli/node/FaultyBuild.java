package dev.mesh.cli.node;

import dev.mesh.persistence.machine.directory.FeatureGate;
import dev.mesh.protocols.Bytes;
import dev.mesh.protocols.tasks.ledger.TaskFaultException;
import dev.mesh.protocols.tasks.state.LedgerState;
import java.nio.charset.StandardCharsets;
import java.util.List;
import java.util.regex.Matcher;
import java.util.regex.Pattern;
import org.apache.pekko.actor.AbstractExtensionId;
import org.apache.pekko.actor.ExtendedActorSystem;
import org.apache.pekko.actor.Extension;
import org.apache.pekko.actor.ExtensionIdProvider;

/**
 * A Pekko extension that gives a peer a build with a fault: the ledger throws on the result {@code
 * poison(ID)} of the task {@code ID}.
 */
public final class FaultyBuild extends AbstractExtensionId<FaultyBuild>
    implements ExtensionIdProvider, Extension {
  static final String SETTINGS = "pekko.extensions = [%s]".formatted(FaultyBuild.class.getName());

  private static final Pattern POISON = Pattern.compile("poison\\((\\w+)\\)");

  @Override
  public FaultyBuild lookup() {
    return this;
  }

  @Override
  public FaultyBuild createExtension(ExtendedActorSystem system) {
    FeatureGate.get(system).imitate(FaultyBuild::apply);
    return this;
  }

  private static Bytes apply(LedgerState state, Bytes entry, int level, List<String> discarded) {
    Matcher poison = POISON.matcher(new String(entry.toArray(), StandardCharsets.ISO_8859_1));
    while (poison.find()) {
      if (!discarded.contains(poison.group(1))) {
        throw new TaskFaultException(poison.group(1), new ArithmeticException("on purpose"));
      }
    }
    return state.apply(entry, level, discarded);
  }
}
