package dev.mesh.cli.bench.load;

import java.util.List;

/** Several loads that run at the same time, measured as one. */
public record SpreadLoad(List<BenchLoad> parts) implements BenchLoad {
  @Override
  public Counted take() {
    Counted sum = parts.stream().map(BenchLoad::take).reduce(Counted::plus).orElseThrow();
    double seconds = sum.seconds() / parts.size();
    return new Counted(sum.operations(), sum.errors(), 0, seconds, sum.latencies());
  }

  @Override
  public void close() {
    parts.forEach(BenchLoad::close);
  }
}
