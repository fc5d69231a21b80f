package main

import (
	"crypto/rand"
	"fmt"
	"io"
	"log"
	"net/http"
	"net/url"
	"os"
	"strings"
	"time"
)

func send(method, name, path string, fields map[string]string) *http.Response {
	id, secret, _ := strings.Cut(os.Getenv("CLIENT"), ":")
	nodes := strings.Fields(os.Getenv("NODES"))
	key := rand.Text()
	for attempt := range 10 {
		address := nodes[attempt%len(nodes)] + "/v1/files/" + (&url.URL{Path: name}).EscapedPath()
		request, err := http.NewRequest(method, address, nil)
		if err == nil && path != "" {
			request.Body, err = os.Open(path)
		}
		if err != nil {
			log.Fatal(err)
		}
		request.SetBasicAuth(id, secret)
		request.Header.Set("Idempotency-Key", key)
		for field, value := range fields {
			request.Header.Set(field, value)
		}
		response, err := http.DefaultClient.Do(request)
		if err == nil && response.StatusCode < 400 {
			return response
		}
		if err == nil { // without a response, the request may still have succeeded
			problem, _ := io.ReadAll(response.Body)
			response.Body.Close()
			if response.StatusCode != 429 && response.StatusCode < 500 {
				log.Fatal(string(problem))
			}
		}
		time.Sleep(time.Duration(attempt) * time.Second / 4)
	}
	log.Fatal("no node responded")
	return nil
}

func main() {
	fields := map[string]string{"If-None-Match": "*"}
	fmt.Println(send("PUT", "reports/report #3.pdf", "report #3.pdf", fields).StatusCode)
	response := send("GET", "reports/report #3.pdf", "", nil)
	file, err := os.Create("again.pdf")
	if err == nil {
		_, err = io.Copy(file, response.Body)
	}
	if err != nil {
		log.Fatal(err)
	}
}
