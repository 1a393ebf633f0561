// Package tester replaces the course's tester, of which a solution uses only the Persister and annotations.
package tester

// Annotations are for the timeline of the course's tester, so they do nothing here.

func Annotate(...any)                {}
func AnnotatePoint(...any)           {}
func AnnotatePointColor(...any)      {}
func AnnotateInterval(...any)        {}
func AnnotateIntervalColor(...any)   {}
func AnnotateContinuous(...any)      {}
func AnnotateContinuousColor(...any) {}
func AnnotateContinuousEnd(...any)   {}
func AnnotateInfo(...any)            {}
func AnnotateInfoInterval(...any)    {}
func GetAnnotateTimestamp() int64    { return 0 }
