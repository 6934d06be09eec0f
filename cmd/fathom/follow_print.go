package main

import (
	"encoding/json"
	"fmt"
	"io"
	"strings"
	"time"

	"fathom/analysis/rollout"
	"fathom/internal/safe"
	"fathom/views"
)

// stepPrinter writes the steps of several rollouts.
type stepPrinter struct {
	out    io.Writer
	asJSON bool
	began  time.Time
}

func (p *stepPrinter) print(step rollout.Step) {
	if p.asJSON {
		line, _ := json.Marshal(step) // it has only texts, numbers and the present time
		fmt.Fprintf(p.out, "%s\n", views.EscapeJSON(line))
		return
	}

	if step.Type == rollout.Result {
		p.printLine("Result: " + step.Message)
		return
	}

	elapsed := int(time.Since(p.began).Seconds())
	p.printLine(fmt.Sprintf("%d:%02d %s %s/%s %s", elapsed/60, elapsed%60, step.Kind, step.Namespace, step.Name, step.Text()))
	p.printQuote("Log", step.Log)

	for _, link := range step.Chain {
		p.printLine("  " + link.Object + ": " + link.Why)
		p.printQuote(strings.TrimSuffix("Log of pod "+link.Pod, " of pod "), link.Log)
	}
	p.printQuote("Pod template, against the previous revision", step.Diff)
}

// printQuote begins each line with a bar, because CI systems run the commands that they find at the start of one.
func (p *stepPrinter) printQuote(title string, lines []string) {
	if len(lines) > 0 {
		p.printLine("  " + title + ":")
	}
	for _, line := range lines {
		p.printLine("  | " + strings.ReplaceAll(line, "\t", "    "))
	}
}

func (p *stepPrinter) printLine(text string) { fmt.Fprintln(p.out, safe.String(text)) }
