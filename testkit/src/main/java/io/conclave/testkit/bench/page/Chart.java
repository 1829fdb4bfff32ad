package io.conclave.testkit.bench.page;

import java.util.Comparator;
import java.util.List;
import java.util.Locale;

/**
 * Draws the ratios to etcd as bars on a logarithmic scale. The chart has its own background,
 * because a site's theme may differ from the colour scheme that the browser reports.
 */
final class Chart {
  private static final int AXIS = 560;
  private static final int BAR_MAX = 190;
  private static final int TOP = 40;
  private static final int ROW = 22;

  /** A bar, whose lead is above 1 if Conclave is better and below 1 if etcd is. */
  record Bar(String label, int members, double lead) {}

  private Chart() {}

  static String svg(List<Bar> bars) {
    int bottom = TOP + ROW * bars.size();
    var out =
        new StringBuilder(
            String.format(
                Locale.ROOT,
"""
<svg xmlns="http://www.w3.org/2000/svg" width="810" height="%1$d" viewBox="0 0 810 %1$d" role="img" font-family="Helvetica, Arial, sans-serif" font-size="14">
<title>Conclave compared with etcd</title>
<style>
.back { fill: #ffffff } text { fill: #1f2328 }
@media (prefers-color-scheme: dark) { .back { fill: #0d1117 } text { fill: #e6edf3 } }
</style>
<rect class="back" width="810" height="%1$d" rx="6"/>
<text x="12" y="26" font-weight="bold">Members and figure</text>
<g transform="translate(%2$d)">
<text x="-12" y="26" text-anchor="end" font-weight="bold">etcd is ahead</text>
<text x="12" y="26" font-weight="bold">Conclave is ahead</text>
<path d="M0 12V%3$d" stroke="#888888"/>
<text y="%3$d" dy="20" text-anchor="middle" font-size="12">times better, on a logarithmic scale</text>
</g>
""",
                bottom + 32,
                AXIS,
                bottom));
    double longest =
        bars.stream().mapToDouble(bar -> Math.abs(Math.log(bar.lead()))).reduce(1, Math::max);
    int top = TOP;
    for (Bar bar :
        bars.stream().sorted(Comparator.comparingDouble(Bar::lead).reversed()).toList()) {
      out.append(row(bar, top, Math.round(BAR_MAX * Math.abs(Math.log(bar.lead())) / longest)));
      top += ROW;
    }
    return out + "</svg>\n";
  }

  private static String row(Bar bar, int top, long length) {
    boolean ahead = bar.lead() >= 1;
    return String.format(
        Locale.ROOT,
"""
<g transform="translate(0 %d)"><rect x="6" width="798" height="20" fill="#888888" opacity="0.09"/><text x="12" y="15">%d</text><text x="32" y="15">%s</text>
<rect x="%d" y="3" width="%d" height="14" fill="%s"/><text x="%d" y="15" text-anchor="%s">%.1f×</text></g>
""",
        top,
        bar.members(),
        bar.label(),
        ahead ? AXIS : AXIS - length,
        length,
        ahead ? "#2f81f7" : "#db6d28",
        ahead ? AXIS + length + 6 : AXIS - length - 6,
        ahead ? "start" : "end",
        ahead ? bar.lead() : 1 / bar.lead());
  }
}
