# Prints the time of each test class and build step, the longest last.
# The input is a log in which Maven's own lines begin with the milliseconds since its start.

{ gsub(/\033\[[0-9;]*m/, "") }

!/^[0-9]+ \[[A-Z]+\] / { next }

{
  steps[step == "" ? "start of Maven" : step] += ($1 - previous) / 1000
  previous = $1
}

# 1200 [INFO] --- maven-jar-plugin:3.5.0:jar (default-jar) @ node ---
$3 == "---" && $6 == "@" {
  sub(/.*:/, "", $4)
  execution = $5
  step = $7 " " $4 " " execution
}

/Tests run: .* Time elapsed: .* -- in / {
  seconds = $0
  sub(/.*Time elapsed: /, "", seconds)
  sub(/ .*/, "", seconds)
  classes[$NF " " execution (/<<</ ? " FAILED" : "")] += seconds
}

END {
  table("Test classes, of which several run at once:", classes)
  table("Build steps:", steps)
}

function table(title, times,    name) {
  print "\n" title
  fflush()
  for (name in times) printf "%8.1f s  %s\n", times[name], name | "sort -n"
  close("sort -n")
}
