package dev.mesh.peer.join;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertInstanceOf;

import com.typesafe.config.Config;
import com.typesafe.config.ConfigFactory;
import org.apache.pekko.cluster.Invalid;
import org.apache.pekko.cluster.JoinConfigCompatChecker;
import org.apache.pekko.cluster.Valid$;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;

class ShardingCheckTest {
  @ParameterizedTest
  @CsvSource({
    "pekko-cluster-sharding, state-store-mode = persistence",
    "pekko-cluster-sharding-hash-extractor, number-of-shards = 7"
  })
  void refusesAnotherValueButNotAMemberWithoutOne(String name, String other) throws Exception {
    Config own = ConfigFactory.defaultReference();
    JoinConfigCompatChecker checker =
        Class.forName(own.getString(SharedSettings.CHECK + ".checkers." + name))
            .asSubclass(JoinConfigCompatChecker.class)
            .getConstructor()
            .newInstance();
    assertEquals(Valid$.MODULE$, checker.check(own, own));
    assertEquals(Valid$.MODULE$, checker.check(ConfigFactory.empty(), own));
    Config theirs = ConfigFactory.parseString("pekko.cluster.sharding." + other);
    assertInstanceOf(Invalid.class, checker.check(theirs, own));
  }
}
