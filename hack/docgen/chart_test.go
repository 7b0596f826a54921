package main

import (
	"encoding/xml"
	"strings"
	"testing"

	"github.com/google/go-cmp/cmp"
)

const figures = performanceTable + ` Method |
|---|---|---|---|
| Run ` + "`a && <b>`" + ` | 1,500 ms (1,400 to 9,000) | ssh to 3 servers: 6 s; slowly: 9 s | 5 s |
| [Reset](hosts.md)* | 2 minutes | 37.5 s | |
| No baseline | 4 s | | 2 s |
| No time | 23 MiB | 74 MiB | |

| Another table | 1 s | 2 s |
`

func TestBarsAreRowsWithTwoTimes(t *testing.T) {
	want := []bar{{"Run a && <b>", 0.25}, {"Reset*", 3.2}}
	if diff := cmp.Diff(want, readBars(figures), cmp.AllowUnexported(bar{})); diff != "" {
		t.Error(diff)
	}
	if _, err := chart("| Another table | 1 s | 2 s |"); err == nil {
		t.Error("a page without the table has a chart")
	}
}

func TestChartIsCurrent(t *testing.T) {
	want, err := chart(readFiles(t, ".md", performancePage)[performancePage])
	if err != nil {
		t.Fatal(err)
	}
	if diff := cmp.Diff(want, readFiles(t, ".svg", performanceChart)[performanceChart]); diff != "" {
		t.Errorf("%s differs from its table: run go run ./hack/docgen\n%s", performanceChart, diff)
	}
}

func FuzzChart(f *testing.F) {
	f.Add(figures)
	f.Add(performanceTable + "\n| a | 0 s | 1" + strings.Repeat("0", 400) + " s |\n| b | 1 s | 1 s |")
	f.Fuzz(func(t *testing.T, page string) {
		svg, err := chart(page)
		if err != nil {
			return
		}
		var drawn struct {
			Width int `xml:"width,attr"`
			Bars  []struct {
				X     int `xml:"x,attr"`
				Width int `xml:"width,attr"`
			} `xml:"rect"`
		}
		if err := xml.Unmarshal([]byte(svg), &drawn); err != nil || len(drawn.Bars) != len(readBars(page)) {
			t.Fatalf("%d bars, %v:\n%s", len(drawn.Bars), err, svg)
		}
		for _, b := range drawn.Bars {
			if b.X < 0 || b.Width < 0 || b.X+b.Width > drawn.Width {
				t.Errorf("bar %v is outside the picture:\n%s", b, svg)
			}
		}
	})
}
