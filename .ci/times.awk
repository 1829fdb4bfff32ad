# Prints the slowest test classes and goals of Maven.
# The inputs are logs in which Maven's own lines begin with the milliseconds since its start.

{ gsub(/\033\[[0-9;]*m/, "") }

!/^[0-9]+ \[[A-Z]+\] / { next }

# Another Maven has started.
$3 == "Scanning" {
  step = ""
  previous = 0
  part = FILENAME
  gsub(/.*\/|\.log$/, "", part)
}

{
  steps[step == "" ? "start of Maven" : step] += ($1 - previous) / 1000
  previous = $1
}

# 1200 [INFO] --- maven-jar-plugin:3.5.0:jar (default-jar) @ node ---
$3 == "---" && $6 == "@" {
  sub(/.*:/, "", $4)
  step = $7 " " $4 " " $5 " in " part
}

/Tests run: .* Time elapsed: .* -- in / {
  seconds = $0
  sub(/.*Time elapsed: /, "", seconds)
  sub(/ .*/, "", seconds)
  classes[$NF " in " part (/<<</ ? " FAILED" : "")] += seconds
}

END {
  table("The slowest test classes, of which several run at once:", classes, 30)
  table("The slowest goals of Maven:", steps, 12)
}

function table(title, times, rows,    name, sort) {
  for (name in times) sort = "sort -n | tail -n " rows
  if (sort == "") return
  print "\n" title
  fflush()
  for (name in times) printf "%8.1f s  %s\n", times[name], name | sort
  close(sort)
}
