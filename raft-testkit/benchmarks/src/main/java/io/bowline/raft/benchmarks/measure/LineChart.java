package io.bowline.raft.benchmarks.measure;

import java.io.IOException;
import java.nio.file.Path;
import java.util.List;
import java.util.Locale;
import java.util.function.ToDoubleFunction;
import org.knowm.xchart.ChartEncoder;
import org.knowm.xchart.XYChart;
import org.knowm.xchart.XYChartBuilder;
import org.knowm.xchart.style.markers.SeriesMarkers;

/// Plots metrics over time as an SVG line chart.
public final class LineChart<T> {
  private final XYChart chart;
  private final List<T> samples;
  private final double[] seconds;

  public LineChart(String title, String unit, List<T> samples, ToDoubleFunction<T> seconds) {
    this.chart =
        new XYChartBuilder()
            .width(900)
            .height(360)
            .title(title)
            .xAxisTitle("s")
            .yAxisTitle(unit)
            .build();
    this.samples = samples;
    this.seconds = values(seconds);
  }

  private double[] values(ToDoubleFunction<T> metric) {
    return samples.stream().mapToDouble(metric).toArray();
  }

  public LineChart<T> line(String name, ToDoubleFunction<T> metric) {
    chart.addSeries(name, seconds, values(metric)).setMarker(SeriesMarkers.NONE);
    return this;
  }

  public void save(Path directory, String name) throws IOException {
    Path file = directory.resolve(name.toLowerCase(Locale.ROOT));
    ChartEncoder.saveChart(chart, file.toString(), "svg");
  }
}
