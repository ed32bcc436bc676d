package dev.mesh.peer.join;

import com.typesafe.config.Config;
import java.util.List;
import org.apache.pekko.cluster.ConfigValidation;
import org.apache.pekko.cluster.JoinConfigCompatChecker;
import org.apache.pekko.cluster.Valid$;
import scala.collection.immutable.Seq;
import scala.jdk.javaapi.CollectionConverters;

/**
 * Compares a setting of Cluster Sharding as Pekko does when a member joins, but lets a member
 * without that module pass. The module may be at a peer only because the mesh needs it.
 */
public abstract class ShardingCheck extends JoinConfigCompatChecker {
  private final String key;

  private ShardingCheck(String name) {
    this.key = "pekko.cluster.sharding." + name;
  }

  @Override
  public Seq<String> requiredKeys() {
    return CollectionConverters.asScala(List.of(key)).toSeq();
  }

  @Override
  public ConfigValidation check(Config theirs, Config own) {
    return theirs.hasPath(key) ? fullMatch(requiredKeys(), theirs, own) : Valid$.MODULE$;
  }

  /** Replaces the checker {@code pekko-cluster-sharding}. */
  public static final class StoreMode extends ShardingCheck {
    public StoreMode() {
      super("state-store-mode");
    }
  }

  /** Replaces the checker {@code pekko-cluster-sharding-hash-extractor}. */
  public static final class NumberOfShards extends ShardingCheck {
    public NumberOfShards() {
      super("number-of-shards");
    }
  }
}
